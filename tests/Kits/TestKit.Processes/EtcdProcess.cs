using System.Collections.Concurrent;

namespace Etcd.TestKit.Processes;

/// <summary>One server process on ports of its own and a data directory that outlives its restarts.</summary>
public class EtcdProcess : IDisposable
{
    private static readonly string[] s_servingLines = ["serving client traffic", "serving client requests", "listening on client requests"];

    private readonly ConcurrentQueue<ServerProcess> _runs = new();

    /// <param name="program">See <see cref="EtcdProgram"/>.</param>
    /// <param name="dataDirectory">Created by the server if it is missing; stays the caller's.</param>
    /// <param name="name">The member's name.</param>
    /// <param name="flags">Further flags.</param>
    public EtcdProcess(string program, string dataDirectory, string name = "default", params string[] flags)
        : this(program, dataDirectory, name, "127.0.0.1", Ports.Next(), Ports.Next())
    {
        Scheme = flags.Contains("--cert-file") || flags.Contains("--auto-tls") ? "https" : "http";
        string peerUrl = $"{PeerScheme(flags)}://127.0.0.1:{PeerPort}";
        Flags =
        [
            "--name", name,
            "--data-dir", dataDirectory,
            "--listen-client-urls", ClientUrl,
            "--advertise-client-urls", ClientUrl,
            "--listen-peer-urls", peerUrl,
            "--initial-advertise-peer-urls", peerUrl,
            // A member that discovers the cluster must not be told its members.
            .. flags.Any(static flag => flag.StartsWith("--discovery", StringComparison.Ordinal)) ? Array.Empty<string>() : ["--initial-cluster", $"{name}={peerUrl}"],
            .. program == EtcdProgram.Ours && !EtcdProgram.IsOverridden ? Array.Empty<string>() : ["--logger", "zap"],
            .. flags,
        ];
    }

    /// <summary>A server at a given address. It has no flags until the caller sets them.</summary>
    public EtcdProcess(string program, string dataDirectory, string name, string address, int clientPort, int peerPort) =>
        (Program, DataDirectory, Name, Address, ClientPort, PeerPort) = (program, dataDirectory, name, address, clientPort, peerPort);

    public string Program { get; set; }

    public string DataDirectory { get; }

    public string Name { get; }

    public string Address { get; }

    public int ClientPort { get; }

    public int PeerPort { get; }

    public IReadOnlyList<string> Flags { get; set; } = [];

    public string Endpoint => $"{Address}:{ClientPort}";

    public string Scheme { get; set; } = "http";

    public string ClientUrl => $"{Scheme}://{Endpoint}";

    /// <summary>A command that replaces itself with the server, such as <c>env NAME=VALUE</c>. It applies from the next launch.</summary>
    public IReadOnlyList<string> Wrapper { get; set; } = [];

    /// <summary>All that its runs wrote so far, outputs and errors together.</summary>
    public string Log => string.Concat(_runs.Select(static run => run.Log));

    /// <summary>Debian's client, pointed at this server.</summary>
    public Etcdctl Ctl => new(Endpoint);

    public int ProcessId => LastRun.Id;

    public ServerProcess LastRun => _runs.Last();

    public bool IsRunning => CurrentRun is { HasExited: false };

    /// <summary>Null before the first launch.</summary>
    protected ServerProcess? CurrentRun => _runs.LastOrDefault();

    /// <summary>How a server with these flags is reached by its peers.</summary>
    public static string PeerScheme(IReadOnlyList<string> flags) => flags.Contains("--peer-cert-file") || flags.Contains("--peer-auto-tls") ? "https" : "http";

    /// <summary>Starts a server with a fresh data directory.</summary>
    public static EtcdProcess StartNew(TempDirectory folder, string? program = null, params string[] flags)
    {
        var server = new EtcdProcess(program ?? EtcdProgram.Ours, folder.Combine(Guid.NewGuid().ToString("N")), "default", flags);
        try
        {
            server.Start();
            return server;
        }
        catch
        {
            server.Dispose();
            throw;
        }
    }

    /// <summary>Starts the process and waits until that very process serves clients.</summary>
    /// <param name="program">As in <see cref="Launch"/>.</param>
    /// <exception cref="InvalidOperationException">It has exited; the message has its log.</exception>
    public void Start(string? program = null)
    {
        Launch(program);
        WaitUntilServing();
    }

    /// <summary>Waits until the launched process serves clients.</summary>
    /// <exception cref="InvalidOperationException">As <see cref="Start"/>.</exception>
    public void WaitUntilServing() => LastRun.WaitUntil(IsServing, $"{Program} does not serve");

    /// <summary>Starts the process and waits for its end, for starts that must fail.</summary>
    /// <returns>Its exit code.</returns>
    public int RunToEnd()
    {
        Launch();
        return WaitForEnd();
    }

    /// <summary>SIGTERM, and waits for the end.</summary>
    public int Stop() => LastRun.Stop();

    /// <summary>SIGKILL: nothing of the process runs after this returns.</summary>
    public void Kill() => CurrentRun?.Kill();

    public virtual void Dispose()
    {
        while (_runs.TryDequeue(out ServerProcess? run))
            run.Dispose();
    }

    /// <summary>Waits for a process that ends by itself.</summary>
    /// <returns>Its exit code.</returns>
    public int WaitForEnd() => LastRun.WaitForExit();

    /// <summary>The last of both servers' lines before clients are served, and proof that it is this very process that serves them.</summary>
    private bool IsServing()
    {
        string log = LastRun.Log;
        return s_servingLines.Any(line => log.Contains(line, StringComparison.Ordinal)) && Sockets.Listens(LastRun.Id, ClientPort);
    }

    /// <summary>Starts the process and does not wait: a member may need others to serve.</summary>
    /// <param name="program">Instead of <see cref="Program"/>, from now on.</param>
    public void Launch(string? program = null)
    {
        Program = program ?? Program;
        _runs.Enqueue(NewRun());
    }

    protected virtual ServerProcess NewRun()
    {
        string[] command = [.. Wrapper, Program, .. Flags];
        return new ServerProcess(command[0], command[1..]);
    }
}
