using Etcd.TestKit;

namespace DropIn.Wire;

/// <summary>A member in clear text, of either maker, whose responses are read byte by byte.</summary>
internal sealed class WireMember : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly string _program;
    private Server? _server;

    public WireMember(Programs programs, string name = "a")
    {
        (_program, Plan) = (programs.Etcd, new Plan(name, _folder.Path, pki: null!));
        Plan.Complete([Plan]);
        Plan.Set(("enable-v2", true));
    }

    public Plan Plan { get; }

    public static async Task StartAsync(params WireMember[] members)
    {
        Server[] servers = [.. members.Select(static member => member.Launch())];
        string starts = await Server.WaitForAsync(servers);
        Assert.True(starts == "yes", $"starts: {starts}\n{string.Join('\n', servers.Select(static server => server.Log))}");
    }

    /// <summary>Waits until the cluster has a version. Go's etcd exits if it joins before that.</summary>
    public Task WaitForClusterVersionAsync() => Etcd.TestKit.AgreedVersion.WaitAsync($"127.0.0.1:{Plan.ClientPort}");

    public Server Launch() => _server = new Server(_program, Plan);

    public Task StopAsync() => _server!.StopAsync();

    public void Kill()
    {
        _server?.Dispose();
        _server = null;
    }

    public RawExchange Send(string request, TimeSpan? limit = null) => new(Plan.ClientPort, request, limit);

    /// <returns>The status code.</returns>
    public async Task<int> TryAsync(string line, string body = "")
    {
        using RawExchange exchange = Send(RawExchange.Request(line, body));
        return await exchange.ReadHeadAsync();
    }

    public async Task PostAsync(string call, string body) => Assert.Equal(200, await TryAsync("POST /v3/" + call, body));

    public void Dispose()
    {
        Kill();
        _folder.Dispose();
    }
}
