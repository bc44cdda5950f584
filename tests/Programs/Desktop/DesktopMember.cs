using Etcd.Client;
using Etcd.Protocol.Errors;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Desktop;

/// <summary>A server on a stand-in, with a client in this process.</summary>
internal sealed class DesktopMember : IDisposable
{
    private readonly StandIn _system;
    private readonly string _log;
    private Daemon? _server;
    private int _processId;

    public DesktopMember(StandIn system, string name = "default")
    {
        (_system, Name, Data) = (system, name, Path.Combine(system.NewFolder(), "data"));
        _log = Data + ".log";
    }

    public string Name { get; }

    public string Data { get; init; }

    public string Database => Path.Combine(Data, "member/snap/db");

    public string Url { get; } = $"http://127.0.0.1:{Ports.Next()}";

    public string PeerUrl { get; } = $"http://127.0.0.1:{Ports.Next()}";

    public string Log => File.Exists(_log) ? File.ReadAllText(_log) : "";

    public string[] UrlFlags =>
    [
        $"--name={Name}", $"--listen-client-urls={Url}", $"--advertise-client-urls={Url}", $"--listen-peer-urls={PeerUrl}",
        $"--initial-advertise-peer-urls={PeerUrl}",
    ];

    public void Start(params string[] flags) =>
        (_server, _processId) = _system.Start(_log, [.. UrlFlags, $"--data-dir={_system.PathFor(Data)}", .. flags]);

    public void Kill()
    {
        _server?.Dispose();
        _server = null;
    }

    public Task PressControlCAsync()
    {
        RealTool.Run("/bin/sh", ["-c", $"kill -INT {_processId}"]).Succeeded();
        return WaitForExitAsync();
    }

    public async Task WaitForExitAsync()
    {
        await _server!.WaitForExitAsync();
        Kill();
    }

    /// <summary>Repeats a call while the member starts, or its cluster elects a leader.</summary>
    public Task<T> CallAsync<T>(Func<EtcdClient, CancellationToken, Task<T>> call) => Wait.WhileThrowsAsync<T, EtcdClientException>(
        async () =>
        {
            _server?.MustRun();
            using var client = new EtcdClient($"etcd://{new Uri(Url).Authority}?timeout=5s");
            return await call(client, TestContext.Current.CancellationToken);
        },
        static failure => failure.Code is StatusCode.Unavailable or StatusCode.DeadlineExceeded);

    public void Dispose() => Kill();
}
