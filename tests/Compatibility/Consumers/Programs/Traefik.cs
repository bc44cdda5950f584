using Consumers.Scenario;
using Etcd.TestKit;

namespace Consumers.Programs;

/// <summary>Traefik with its etcd provider. It applies each change of a route, and never drops a route that stays.</summary>
internal sealed class Traefik : DaemonConsumer
{
    private const string Routers = "traefik/http/routers";

    private readonly string _program = RealTool.RequireFromConda("traefik", "traefik", "./dev test --long");
    private readonly string _host = $"127.0.0.1:{Ports.Next()}";
    private HttpClient _http = null!;
    private int _written = -1;

    public override string Name => "Traefik";

    protected override async Task StartAsync()
    {
        foreach (string router in new[] { "steady", "moving" })
        {
            await Cluster.Root.Kv.PutAsync($"{Routers}/{router}/service", "ping@internal");
            await Cluster.Root.Kv.PutAsync($"{Routers}/{router}/rule", $"Path(`/{router}`)");
        }
        Launch(
            _program, "--global.checkNewVersion=false --global.sendAnonymousUsage=false --ping.manualRouting",
            $"--entryPoints.web.address={_host} --providers.providersThrottleDuration=100ms",
            $"--providers.etcd.endpoints={Cluster.Endpoints} --providers.etcd.tls.ca={Cluster.CaFile}",
            $"--providers.etcd.tls.cert={Cluster.Pair.Cert} --providers.etcd.tls.key={Cluster.Pair.Key}",
            Cluster.HasPassword ? $"--providers.etcd.username={Cluster.User} --providers.etcd.password={Cluster.Password}" : "");
        _http = Own(new HttpClient(new SocketsHttpHandler { UseProxy = false }));
    }

    protected override async Task<bool> TryWhileRunningAsync(int number)
    {
        Assert.True(number == 0 || await RoutesAsync("steady"), "it has dropped a route");
        // Only once, because a second write would make up for a missed event.
        if (_written != number)
            await Cluster.Root.Kv.PutAsync($"{Routers}/moving/rule", $"Path(`/{number}`)");
        _written = number;
        return await RoutesAsync($"{number}");
    }

    private async Task<bool> RoutesAsync(string path)
    {
        using HttpResponseMessage response = await _http.GetAsync($"http://{_host}/{path}");
        return response.IsSuccessStatusCode;
    }
}
