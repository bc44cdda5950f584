using static Setup.Machines;

namespace Setup;

public sealed class HungMemberTests
{
    [Fact(Explicit = true)]
    public async Task DoctorAndMoveLeader_WithAHungMember_BlameThatMember()
    {
        using var site = new Machines();
        await site.InitAsync("a", 1, "");
        foreach ((string name, int host) in new[] { ("b", 2), ("c", 3) })
        {
            await site.RunAsync(Join(name, host));
            await site.StartAsync(name, $"sh -c 'echo $$ >{name}.pid; exec etcd --config-file {name}/etcd.yaml'");
            await site.UntilAsync(As("a", "member list"), $".{host}:2379, false");
        }
        await site.RunAsync($"{As("a", "move-leader a")} && kill -STOP $(cat c.pid)");

        // Doctor waits 5 s for its metrics and 5 s for its status, and does so only once.
        await site.FailAsync(
            "(. ./a/etcdctl.env && timeout 19 etcdctl doctor --command-timeout 5s)", "member c does not answer", "resume or restart it");

        // The hung member is the first endpoint in its own folder.
        await site.FailAsync(As("c", "move-leader c --command-timeout 5s"), "far behind");
        await site.RunAsync(As("a", "member remove c"), "pki rotate --stolen");
    }
}
