using static Setup.Machines;

namespace Setup;

public sealed class MetricsPortTests
{
    [Fact]
    public async Task PortOfInit_IsInheritedByJoinAndByARestore_AndDoctorMissesIt()
    {
        using var site = new Machines();
        await site.FailAsync("etcd init --name a --address $NET.1 --dir a --listen-metrics-urls 2381", "invalid --listen-metrics-urls");
        await site.InitAsync("a", 1, "--listen-metrics-urls http://$NET.1:2381 --archive-url $URL $KEY");
        await site.RunAsync(Join("b", 2), "Start it");
        await site.StartAsync("b");
        await site.RunAsync("curl -sS http://$NET.2:2381/metrics", "etcd_server_has_leader");

        await site.RunAsync($"{Join("c", 3)} --listen-metrics-urls '' && ! grep metrics c/etcd.yaml");
        await site.StartAsync("c");
        await site.UntilAsync(As("a", "doctor"), "differ in --listen-metrics-urls: not set on c");

        await site.UntilAsync(
            "rm -rf copy; etcd init --name d --address $NET.4 --dir copy --from $URL --copy $KEY", "those that the old members shared");
        await site.FailAsync("grep metrics copy/etcd.yaml");
        Array.ForEach(["a", "b", "c"], site.Kill);
        await site.RunAsync("etcd init --name d --address $NET.4 --dir d --from $URL $KEY && grep metrics.*$NET.4:2381 d/etcd.yaml");
    }

    [Fact]
    public void Init_OfTheService_ServesMetricsOnlyToItsMachine() => ServiceTests.Run("""
        /given/etcd init --name a --address 127.0.0.2 --dir beside; test -z "$(grep metrics beside/etcd.yaml)"
        init; grep -x 'ETCD_LISTEN_METRICS_URLS="http://127.0.0.1:2381"' $conf
        """);
}
