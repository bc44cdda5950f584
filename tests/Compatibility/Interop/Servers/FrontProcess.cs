using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop.Servers;

/// <summary>A process in front of a cluster, ours or a real one: <c>etcd gateway start</c> or <c>etcd grpc-proxy start</c>.</summary>
internal sealed class FrontProcess : IDisposable
{
    private readonly ServerProcess _process;

    /// <summary>Starts it and waits until that very process listens.</summary>
    /// <param name="program">See <see cref="EtcdProgram"/>.</param>
    /// <param name="command"><c>gateway</c> or <c>grpc-proxy</c>.</param>
    /// <param name="flags">All but <c>--listen-addr</c>.</param>
    /// <exception cref="InvalidOperationException">It ended or does not listen.</exception>
    public FrontProcess(string program, string command, params string[] flags)
    {
        Port = Ports.Next();
        _process = new ServerProcess(program, [command, "start", "--listen-addr", Endpoint, .. flags]);
        _process.WaitUntil(() => Sockets.Listens(_process.Id, Port), $"{program} {command} does not serve");
    }

    public int Port { get; }

    public string Endpoint => $"127.0.0.1:{Port}";

    /// <summary>Outputs and errors together.</summary>
    public string Log => _process.Log;

    /// <summary>Debian's client, pointed at this process.</summary>
    public Etcdctl Ctl => new(Endpoint);

    /// <summary>SIGTERM, and waits for the end.</summary>
    /// <returns>The exit code.</returns>
    public int Stop() => _process.Stop();

    public void Dispose() => _process.Dispose();
}
