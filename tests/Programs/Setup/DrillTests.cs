using static Setup.Machines;

namespace Setup;

/// <summary>Copies of production, however they were made, beside its archive.</summary>
public sealed class DrillTests
{
    [Fact]
    public async Task Copies_WhileProductionIsDown_LeaveItsArchiveAlone()
    {
        using var site = new Machines();
        await site.InitAsync("a", 1, "--archive-url $URL $KEY --cluster-name production");
        await site.UntilAsync(As("a", "archive status"), "healthy");
        await site.FailAsync("etcd init --name x --address $NET.9 --dir x --from $URL $KEY --copy --archive-url $URL", "must not write");
        await site.RunAsync("openssl genrsa -out recovery.pem 3072");
        await site.FailAsync("etcd init --name x --address $NET.9 --dir x --from $URL --encryption-key file:recovery.pem", "for daily use");
        Assert.Matches(
            @"""clusterId"":""\w+"",""revision"":\d+,""time"":""20",
            await site.RunAsync("etcd init --name json --address $NET.2 --dir json --from $URL $KEY --copy -w json"));
        await site.InitAsync("drill", 2, "--from $URL $KEY --copy", "Made a copy", "not backed up");
        Assert.Matches("cluster-name: .?copy of production", site.Read("drill/etcd.yaml"));
        Assert.NotEqual(site.Read("a/ca/ca.pem"), site.Read("drill/ca/ca.pem"));
        await site.FailAsync("etcd init --name old --address $NET.3 --dir old --archive-url $URL $KEY --if-needed", "another cluster");
        await site.IncompleteAsync(
            "etcd init --name old --address $NET.3 --dir old --archive-url $URL $KEY", "not ready to start", "--from");
        await site.StopAsync("a");
        await site.RunAsync("etcdutl restore $URL --config-file old/etcd.yaml --no-fence");
        await site.StartAsync("a");
        await site.RunAsync(As("a", "put order paid"));
        // With the member's key, which this shell has not been given.
        await site.UntilAsync(As("a", "archive revert $URL --prefix order --rev 1"), "1 to delete");
        await site.StopAsync("a");
        string objects = await site.RunAsync("find archive | sort");

        await site.RunAsync("""echo "archive-url: $URL" >>drill/etcd.yaml && cp -a a twin && sed -i 's|/a/|/twin/|' twin/etcd*""");
        await Task.WhenAll(site.StartAsync("old"), site.StartAsync("twin"), site.RestartAsync("drill"));

        await site.UntilAsync(As("drill", "archive status"), "holds the history of another cluster");
        await site.UntilAsync(As("old", "archive status"), "or has since this one was restored");
        await site.UntilAsync(As("twin", "archive status"), "copied or moved");
        Assert.Equal(objects, await site.RunAsync("find archive | sort"));

        await site.RunAsync($"{As("old", "archive status")} | grep -o 'archive-take-over=[^;]*' | sed 's/=/: /' >>old/etcd.yaml");
        await site.RestartAsync("old");
        await site.UntilAsync(As("old", "archive status"), "timeline 2\nstatus   healthy");
        await site.RunAsync(As("old", "archive status"), "earlier  ", "etcdutl archive list file://");
        await site.FailAsync("etcdutl restore $URL --config-file a/etcd.yaml", "timeline 1: cluster", "timeline 2: cluster");
        await site.FailAsync("etcdutl restore $URL --config-file a/etcd.yaml --timeline 1", "the cluster is alive");
        await site.RunAsync("etcdutl restore $URL --config-file a/etcd.yaml --timeline 1 --copy", "Restored revision 2 of timeline 1");
    }
}
