using System.Net;
using System.Net.Sockets;
using Etcd.TestKit;

namespace Cfssl.Tests;

/// <summary>A cfssl server, ours or the original, that was started for one test.</summary>
internal sealed class RunningServer : IDisposable
{
    private const string ListeningMark = "Now listening";

    private readonly ServerProcess _process;

    private RunningServer(ServerProcess process) => _process = process;

    public int Port { get; private set; }

    public string Address => $"127.0.0.1:{Port}";

    public string Log => _process.Log;

    /// <summary>Starts <c>program command -port P arguments</c> and waits until it listens.</summary>
    /// <remarks>Ours lets the kernel choose the port. The original cannot tell which it got, so it is given one.</remarks>
    public static RunningServer Start(string program, string command, params string[] arguments)
    {
        bool isOurs = program == OurTool.PathOf("cfssl") || program.EndsWith(".sh", StringComparison.Ordinal);
        int port = isOurs ? 0 : Ports.Next();
        var server = new RunningServer(new ServerProcess(program, [command, "-port", port.ToString(), .. arguments])) { Port = port };
        try
        {
            server._process.WaitUntil(server.IsListening, $"{program} {command} did not start");
            return server;
        }
        catch
        {
            server.Dispose();
            throw;
        }
    }

    /// <summary>Asks the server to stop, as a service manager does.</summary>
    /// <returns>Its exit code.</returns>
    public int Terminate() => _process.Stop();

    public void Dispose() => _process.Dispose();

    private bool IsListening()
    {
        if (Array.Find(Log.Split('\n'), static line => line.Contains(ListeningMark, StringComparison.Ordinal)) is not { } line)
            return false;
        if (Port == 0)
            Port = int.Parse(line.AsSpan(line.LastIndexOf(':') + 1));
        try
        {
            using var probe = new TcpClient();
            probe.Connect(IPAddress.Loopback, Port);
            return true;
        }
        catch (SocketException)
        {
            return false; // The original announces itself a moment before it listens.
        }
    }
}
