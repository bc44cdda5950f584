using System.Collections.Concurrent;

namespace Etcd.TestKit.Processes;

/// <summary>One server process on ports of its own and a data directory that outlives its restarts.</summary>
public sealed class EtcdProcess : IDisposable
{
    private readonly ConcurrentQueue<ServerProcess> _runs = new();

    /// <param name="program">See <see cref="EtcdProgram"/>.</param>
    /// <param name="dataDirectory">Created by the server if it is missing; stays the caller's.</param>
    /// <param name="name">The member's name.</param>
    /// <param name="flags">Further flags.</param>
    public EtcdProcess(string program, string dataDirectory, string name = "default", params string[] flags)
    {
        (Program, DataDirectory) = (program, dataDirectory);
        ClientPort = Ports.Next();
        PeerPort = Ports.Next();
        string clientUrl = $"{ClientScheme(flags)}://127.0.0.1:{ClientPort}", peerUrl = $"{PeerScheme(flags)}://127.0.0.1:{PeerPort}";
        Flags =
        [
            "--name", name,
            "--data-dir", dataDirectory,
            "--listen-client-urls", clientUrl,
            "--advertise-client-urls", clientUrl,
            "--listen-peer-urls", peerUrl,
            "--initial-advertise-peer-urls", peerUrl,
            // A member that discovers the cluster must not be told its members.
            .. flags.Any(static flag => flag.StartsWith("--discovery", StringComparison.Ordinal)) ? Array.Empty<string>() : ["--initial-cluster", $"{name}={peerUrl}"],
            .. program == EtcdProgram.Ours && !EtcdProgram.IsOverridden ? Array.Empty<string>() : ["--logger", "zap"],
            .. flags,
        ];
    }

    public string Program { get; private set; }

    public string DataDirectory { get; }

    public int ClientPort { get; }

    public int PeerPort { get; }

    public IReadOnlyList<string> Flags { get; }

    public string Endpoint => $"127.0.0.1:{ClientPort}";

    /// <summary>A command that replaces itself with the server, such as <c>env NAME=VALUE</c>. It applies from the next launch.</summary>
    public IReadOnlyList<string> Wrapper { get; set; } = [];

    /// <summary>All that its runs wrote so far, outputs and errors together.</summary>
    public string Log => string.Concat(_runs.Select(static run => run.Log));

    /// <summary>Debian's client, pointed at this server.</summary>
    public Etcdctl Ctl => new(Endpoint);

    public int ProcessId => LastRun.Id;

    public ServerProcess LastRun => _runs.Last();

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
    public void Kill() => LastRun.Kill();

    public void Dispose()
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
        bool saysSo = log.Contains("serving client traffic", StringComparison.Ordinal) || log.Contains("listening on client requests", StringComparison.Ordinal);
        return saysSo && Sockets.Listens(LastRun.Id, ClientPort);
    }

    private static string ClientScheme(IReadOnlyList<string> flags) => flags.Contains("--cert-file") || flags.Contains("--auto-tls") ? "https" : "http";

    /// <summary>Starts the process and does not wait: a member may need others to serve.</summary>
    /// <param name="program">Instead of <see cref="Program"/>, from now on.</param>
    public void Launch(string? program = null)
    {
        Program = program ?? Program;
        string[] command = [.. Wrapper, Program, .. Flags];
        _runs.Enqueue(new ServerProcess(command[0], command[1..]));
    }
}
