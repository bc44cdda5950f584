namespace Etcd.TestKit;

/// <summary>A real etcd server (Debian's, with one member) in a folder and on ports of its own.</summary>
public sealed class RealEtcd : IAsyncDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly string _program;
    private string[] _extraArguments = [];
    private ServerProcess? _process;

    private RealEtcd(string program, int clientPort, int peerPort, string name)
    {
        _program = program;
        ClientPort = clientPort;
        PeerPort = peerPort;
        Name = name;
    }

    public int ClientPort { get; }

    public int PeerPort { get; }

    /// <summary>The member's name, by which it is known to be the one that was started here.</summary>
    public string Name { get; }

    /// <summary><c>host:port</c> for clients.</summary>
    public string Endpoint => $"127.0.0.1:{ClientPort}";

    /// <summary>Its data, also after it has stopped.</summary>
    public string DataDirectory => _folder.Combine("data");

    /// <summary>Where other members reach it.</summary>
    public string PeerUrl => $"http://127.0.0.1:{PeerPort}";

    /// <summary>What the server has written since it was last started.</summary>
    public string Log => _process!.Log;

    /// <summary>Starts a server and waits until it serves.</summary>
    /// <param name="extraArguments">Flags besides the usual ones; with <c>--cert-file</c> clients are served over TLS.</param>
    public static Task<RealEtcd> StartAsync(params string[] extraArguments) => StartAsync(DebianServer(), _ => extraArguments);

    /// <summary>Starts a server that needs others to serve.</summary>
    /// <param name="program">Path of the server program.</param>
    /// <param name="extraArguments">Flags besides the usual ones, for the ports and the name that it will have.</param>
    public static Task<RealEtcd> StartAsync(string program, Func<RealEtcd, string[]> extraArguments)
    {
        var server = new RealEtcd(program, Ports.Next(), Ports.Next(), "member-" + Guid.NewGuid().ToString("N"));
        return server.StartFirstAsync(extraArguments(server));
    }

    /// <summary>Starts a server with an empty database on the same ports and under the same name as one that has stopped: same ids.</summary>
    public static Task<RealEtcd> StartLikeAsync(RealEtcd other) =>
        new RealEtcd(other._program, other.ClientPort, other.PeerPort, other.Name).StartFirstAsync(other._extraArguments);

    /// <summary>Stops the server as an operator would, if it runs; its data stays.</summary>
    public Task StopAsync() => _process is { HasExited: false } ? Task.Run(_process.Stop) : Task.CompletedTask;

    /// <inheritdoc cref="ServerProcess.Freeze"/>
    public void Freeze() => _process!.Freeze();

    public void Thaw() => _process!.Thaw();

    /// <summary>Starts it again on its data and ports.</summary>
    public async Task StartAgainAsync()
    {
        string client = $"{(_extraArguments.Contains("--cert-file") ? "https" : "http")}://{Endpoint}";
        _process?.Dispose();
        _process = new ServerProcess(_program, [
            "--name", Name, "--data-dir", DataDirectory, "--listen-client-urls", client, "--advertise-client-urls", client,
            "--listen-peer-urls", PeerUrl, "--initial-advertise-peer-urls", PeerUrl, "--initial-cluster", $"{Name}={PeerUrl}",
            "--logger", "zap", .. _extraArguments]);
        // It says so itself, in its own log: no other server can be mistaken for this one.
        await _process.WaitForTextAsync("serving client traffic");
        await _process.WaitForTextAsync("enabled capabilities for version");
    }

    public ValueTask DisposeAsync()
    {
        _process?.Dispose();
        _folder.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task<RealEtcd> StartFirstAsync(string[] extraArguments)
    {
        _extraArguments = extraArguments;
        try
        {
            await StartAgainAsync();
            return this;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    private static string DebianServer() => RealTool.Require("etcd", "etcd-server");
}
