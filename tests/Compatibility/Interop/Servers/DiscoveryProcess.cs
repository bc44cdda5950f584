using System.Globalization;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop.Servers;

/// <summary>A discovery service as a process: <c>etcd discovery</c>, or Debian's <c>discovery.etcd.io</c>.</summary>
internal sealed class DiscoveryProcess : IDisposable
{
    private readonly ServerProcess _process;
    private readonly string _url;

    private DiscoveryProcess(string program, int port, params string[] arguments)
    {
        _url = $"http://127.0.0.1:{port}";
        _process = new ServerProcess(program, arguments);
        _process.WaitUntil(() => Sockets.Listens(_process.Id, port), $"{program} does not serve");
    }

    public static DiscoveryProcess StartOurs(EtcdProcess store)
    {
        int port = Ports.Next();
        return new DiscoveryProcess(EtcdProgram.Ours, port, "discovery", "--addr", $"127.0.0.1:{port}", "--etcd", $"http://{store.Endpoint}");
    }

    public static DiscoveryProcess StartDebians(EtcdProcess store)
    {
        int port = Ports.Next();
        return new DiscoveryProcess(
            RealTool.Require("discovery.etcd.io", "etcd-discovery"), port, "--addr", $"127.0.0.1:{port}", "--etcd", $"http://{store.Endpoint}", "--host", $"http://127.0.0.1:{port}");
    }

    /// <summary>The URL for <c>--discovery</c>.</summary>
    public async Task<string> NewTokenAsync(int size, CancellationToken cancellationToken)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(20) };
        return await client.GetStringAsync(string.Create(CultureInfo.InvariantCulture, $"{_url}/new?size={size}"), cancellationToken);
    }

    public void Dispose() => _process.Dispose();
}
