using static Setup.Machines;

namespace Setup;

/// <summary><c>etcd init --from</c> fences, with encryption and authentication on.</summary>
public sealed class FenceTests
{
    [Fact(Explicit = true)]
    public async Task OldSiteReturns_TakesNoWrites_UntilRootLiftsTheFence()
    {
        const string Restore = "etcd init --name d --address $NET.4 --dir d --from $URL";
        const string Fence = "${URL#file://}/timeline-0001/fence";
        using var site = new Machines();
        await site.RunAsync("openssl genrsa -out recovery.pem 4096 && openssl pkey -in recovery.pem -pubout -out public.pem");
        await site.InitAsync("a", 1, "--archive-url $URL $KEY --encryption-recovery-key file:public.pem");
        await site.UntilAsync(As("a", "archive status"), "takes about");
        await site.RunAsync($"{As("a", "client add app --prefix /app/")} && {As("app", "put /app/k early")}");
        await site.StopAsync("a");

        await site.FailAsync($"{Restore} $KEY --fence --copy", "--fence cannot be used with --copy");
        await site.RunAsync($"mkdir {Fence} && openssl rand -hex 32 >other");
        await site.FailAsync($"{Restore} $KEY", "cannot fence the cluster of timeline 1", "add --no-fence");
        // The old cluster has neither of these keys.
        await site.RunAsync($"rmdir {Fence} && {Restore} --encryption-key file:other,file:recovery.pem", "fence     set for timeline 1");
        await site.StartAsync("a");

        await site.FailAsync(As("app", "put /app/k late"), "cluster is fenced");
        await site.FailAsync(As("app", "get /app/k"), "cluster is fenced");
        await site.RunAsync(As("app", "get /app/k --consistency=s"), "early");
        await site.IncompleteAsync(As("a", "snapshot save fenced.db"), "Snapshot saved", "not a current backup");
        await site.FailAsync(As("a", "snapshot save fenced.db"), "must not replace a backup", "--allow-stale");
        await site.FailAsync(As("a", "doctor"), "is fenced and takes no writes");
        await site.FailAsync(As("a", "archive status"), "status   fenced");
        await site.FailAsync(As("app", "archive unfence"), "permission denied");
        await site.StartAsync("d");
        await site.FailAsync(As("a", "archive unfence"), "the fence stays", "writes timeline 2");
        await site.StopAsync("d");
        await site.RunAsync(As("a", "archive unfence"), "no longer fenced");
        await site.RunAsync("etcdutl archive verify $URL $KEY --timeline 1 && rm -r ${URL#file://}/timeline-0002");
        await site.RestartAsync("a");
        await site.RunAsync(As("app", "put /app/k late"));
        await site.RestartAllAndRestoreAsync("$KEY");
    }
}
