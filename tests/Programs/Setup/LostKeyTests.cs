using static Setup.Machines;

namespace Setup;

/// <summary>The encryption key is lost, and one member has stopped since.</summary>
public sealed class LostKeyTests
{
    [Fact]
    public async Task Rotation_WithAMemberThatCannotStart_NamesTheWayOn()
    {
        using var site = new Machines();
        await site.RunAsync("mkdir a && echo 'standby-learners: b' >a/etcd.yaml");
        await site.InitAsync("a", 1, "$KEY");
        await site.RunAsync(Join("b", 2));
        await site.StartAsync("b");
        await site.RunAsync($"{As("a", "put k kept")} && {As("a", "snapshot save before.db")}");
        await site.StopAsync("b");
        await site.RunAsync("etcdutl restore before.db --config-file a/etcd.yaml --data-dir drill", "learner   b is left out");
        await site.RunAsync("openssl rand -hex 32 >key");

        string rejection = await site.FailAsync(
            $"ETCDCTL_COMMAND_TIMEOUT=10s sh -c '{As("a", "encryption rotate")}'", "no key was rotated");
        await site.RunAsync(As("a", rejection.Split("run: etcdctl ")[1].Trim()));
        await site.RunAsync(As("a", "encryption rotate"), "a: done");

        await site.RestartAsync("a");
        await site.RunAsync(As("a", "get k"), "kept");
    }
}
