using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Certificates.Generating;
using Etcd.TestKit;

namespace Certificates.Roles;

/// <summary>The files, ports and processes with which one maker plays a role. Disposing removes them.</summary>
internal sealed class Stage(Maker maker) : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly List<ServerProcess> _processes = [];
    private readonly Socket _listener = Listen();
    private ServerProcess? _program;
    private DateTime _written = DateTime.UtcNow.AddDays(-1);

    public Maker Maker => maker;

    public int ClientPort { get; } = Ports.Next();

    public int PeerPort { get; } = Ports.Next();

    public int ProxyPort { get; } = Ports.Next();

    public int MetricsPort { get; } = Ports.Next();

    /// <summary>Where the program dials the probe.</summary>
    public int ProbePort => ((IPEndPoint)_listener.LocalEndPoint!).Port;

    public string Cert => _folder.Combine("cert.pem");

    public string Key => _folder.Combine("key.pem");

    public string Ca => _folder.Combine("ca.pem");

    public string Crl => _folder.Combine("list.crl");

    /// <summary>The flags of a member that needs no other member. Later flags replace these.</summary>
    public string[] MemberFlags =>
    [
        "--name=a", $"--data-dir={_folder.Combine("data")}", "--logger=zap", "--log-level=error", "--enable-grpc-gateway=false",
        "--unsafe-no-fsync", .. ClientUrls("http"), .. PeerUrls("http"),
    ];

    /// <summary>Whether the program under test has exited.</summary>
    public bool HasExited => _program?.HasExited == true;

    public string Log => string.Concat(_processes.Select(static process => process.Log));

    public string[] ClientUrls(string scheme) =>
        [$"--listen-client-urls={scheme}://127.0.0.1:{ClientPort}", $"--advertise-client-urls={scheme}://127.0.0.1:{ClientPort}"];

    public string[] PeerUrls(string scheme, string otherMembers = "")
    {
        string url = $"{scheme}://127.0.0.1:{PeerPort}";
        return [$"--listen-peer-urls={url}", $"--initial-advertise-peer-urls={url}", $"--initial-cluster=a={url}{otherMembers}"];
    }

    /// <summary>Replaces a file in one step, and with a time of its own.</summary>
    public void Write(string path, byte[] bytes)
    {
        File.WriteAllBytes(path + ".new", bytes);
        File.SetLastWriteTimeUtc(path + ".new", _written = _written.AddSeconds(1));
        File.Move(path + ".new", path, overwrite: true);
    }

    public FileSet FilesOf(Material material) => maker.Release is null ? material.FilesForUs : material.FilesForGo;

    public void WritePair(Material material)
    {
        Write(Key, FilesOf(material).Key);
        Write(Cert, FilesOf(material).Cert);
    }

    /// <param name="arguments">Of two with the same flag, only the last is passed.</param>
    /// <param name="by">Null for the maker of this stage.</param>
    public ServerProcess Start(
        string program, IEnumerable<string> arguments, Maker? by = null, params ReadOnlySpan<(string Name, string Value)> variables)
    {
        ProcessStartInfo start = OurProgram.StartInfo(
            (by ?? maker).Program(program), arguments.GroupBy(static one =>
                one.Split('=')[0], StringComparer.Ordinal).Select(Enumerable.Last));
        start.WorkingDirectory = _folder.Path;
        start.Environment["GODEBUG"] = Maker.GoDefaults;
        start.Environment["DOTNET_TieredPGO"] = "0";
        foreach ((string name, string value) in variables)
            start.Environment[name] = value;
        foreach (string proxy in start.Environment.Keys.Where(static key => key.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase))
            .ToArray())
            start.Environment.Remove(proxy);
        _processes.Add(new ServerProcess(start));
        _program = by is null ? _processes[^1] : _program;
        return _processes[^1];
    }

    /// <returns>False if the program exits first.</returns>
    public bool WaitFor(Func<bool> holds)
    {
        bool hasHeld = false;
        Wait.Until(() => (hasHeld = Try(holds)) || HasExited, "the program", () => Log);
        return hasHeld;
    }

    public static bool IsListening(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Connect(IPAddress.Loopback, port);
        return true;
    }

    /// <summary>Closes the connections that wait, because their dialler may have read earlier files.</summary>
    public void DropCallers()
    {
        while (_listener.Poll(TimeSpan.Zero, SelectMode.SelectRead))
            _listener.Accept().Dispose();
    }

    /// <returns>Null if the program exits first.</returns>
    public Socket? Accept() =>
        WaitFor(() => _listener.Poll(TimeSpan.FromMilliseconds(200), SelectMode.SelectRead)) ? _listener.Accept() : null;

    public void Dispose()
    {
        _processes.ForEach(static process => process.Dispose());
        _listener.Dispose();
        _folder.Dispose();
    }

    private static bool Try(Func<bool> holds)
    {
        try
        {
            return holds();
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static Socket Listen()
    {
        var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        return listener;
    }
}
