using static Setup.Machines;

namespace Setup;

/// <summary>A restore does not let a removed client back in unnoticed, and a revocation ends only its key.</summary>
public sealed class RevivedClientTests
{
    [Fact]
    public async Task Snapshot_FromBeforeARemoval_NeedsTheFlag()
    {
        const string Restore = "etcdutl restore before.db --config-file a/etcd.yaml";
        using var site = new Machines();
        await site.InitAsync("a", 1, "$KEY");
        await site.RunAsync($"{As("a", "client add app --prefix /app/")} && {As("a", "snapshot save before.db")}");
        await site.RunAsync(As("a", "client remove app"));
        await site.StopAsync("a");

        await site.FailAsync(Restore, "present data lacks: app", "--revive-clients");
        await site.RunAsync($"{Restore} --revive-clients");
    }

    [Fact]
    public async Task RevokedKeyAndRole_StayEndedInTheArchive_AndASnapshotNeedsTheFlag()
    {
        using var site = new Machines();
        await site.InitAsync("a", 1, "--archive-url $URL $KEY");
        await site.RunAsync($"{As("a", "client add app --prefix /app/")} && {As("a", "client list")} | grep -oE '[0-9a-f]{{32}}' >name");
        await site.RunAsync($"{As("a", "client add ann --role root")} && {As("a", "user add eve:old")}");
        await site.RunAsync($"{As("a", "put k 1")} && {As("a", "snapshot save before.db")}");
        await site.RunAsync($"{As("a", "put k 2")} && {As("a", "client revoke app $(cat name)")}");
        await site.RunAsync(As("a", "user revoke-role ann root"));
        await site.RunAsync($"echo new | {As("a", "user passwd eve --interactive=false")}");
        await site.StopAsync("a");

        await site.FailAsync(
            "etcdutl restore before.db --config-file a/etcd.yaml",
            "etcdctl user revoke-role ann root", $"etcdctl client revoke app {site.Read("name").Trim()}", "etcdctl user passwd eve",
            "--revive-clients");
        await site.RunAsync("etcdutl restore $URL --config-file a/etcd.yaml --rev 2", "still lack it: \"ann\"", "keep it: \"eve\"");
        await site.StartAsync("a");
        await site.FailAsync(As("app", "get /app/k"), "revoked");
        await site.FailAsync(As("ann", "get k"), "permission denied");
        await site.FailAsync(As("a", "--user eve:old user get eve"), "authentication failed");
        await site.RunAsync(As("a", "--user eve:new user get eve"));
    }

    [Fact]
    public async Task Watch_OfEtcdctl_MovesToTheNewKeyInItsFiles()
    {
        using var site = new Machines();
        await site.InitAsync("a", 1, "");
        await site.RunAsync($"{As("a", "client add app --prefix /app/")} && {As("a", "client list")} | grep -oE '[0-9a-f]{{32}}' >name");
        site.StartProgram("watch", "sh -c '. ./app/etcdctl.env && exec etcdctl watch /app/k --rev 1'");
        await site.RunAsync(As("a", "put /app/k before"));
        await site.UntilAsync("cat watch.log", "before");

        await site.RunAsync($"{As("a", "client add app --out new --install-dir $PWD/app")} && cp new/* app/");
        await site.RunAsync($"{As("a", "client revoke app $(cat name)")} && {As("a", "put /app/k after")}");

        await site.UntilAsync("cat watch.log", "after");
    }

    [Fact]
    public async Task EarlierTimeline_WithAClientThatALaterOneHasRemoved_IsIncomplete()
    {
        using var site = new Machines();
        await site.InitAsync("a", 1, "--archive-url $URL $KEY");
        await site.RunAsync($"{As("a", "client add app --prefix /app/")} && {As("a", "user add eve:old")} && {As("a", "put k 1")}");
        await site.StopAsync("a");
        await site.RunAsync("etcdutl restore $URL --config-file a/etcd.yaml");
        await site.StartAsync("a");
        await site.UntilAsync(As("a", "archive status"), "timeline 2\nstatus   healthy");
        await site.RunAsync($"{As("a", "client remove app")} && echo new | {As("a", "user passwd eve --interactive=false")}");
        await site.StopAsync("a");

        await site.IncompleteAsync(
            "etcdutl restore $URL --config-file a/etcd.yaml --timeline 1", "a later one lacks app", "`etcdctl user passwd eve`");
        await site.IncompleteAsync("etcdutl restore $URL --config-file a/etcd.yaml --rev 2", "different passwords", "user passwd eve");
        await site.StartAsync("a");
        await site.FailAsync(As("a", "--user eve:old user get eve"), "authentication failed");
    }
}
