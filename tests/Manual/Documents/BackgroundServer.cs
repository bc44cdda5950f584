using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using Etcd.TestKit;

namespace Documents;

/// <summary>A server that a transcript starts, with this test in systemd's place: it listens on the service's <c>NOTIFY_SOCKET</c>.</summary>
internal sealed class BackgroundServer : IDisposable
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(60);

    private readonly Socket _notifications = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
    private readonly ServerProcess _process;
    private readonly List<string> _states = [];

    /// <param name="start">How to start it; its outputs are taken.</param>
    /// <param name="socketPath">Where the notify socket shall lie.</param>
    public BackgroundServer(ProcessStartInfo start, string socketPath)
    {
        _notifications.Bind(new UnixDomainSocketEndPoint(socketPath));
        _notifications.ReceiveTimeout = 100;
        start.Environment["NOTIFY_SOCKET"] = socketPath;
        _process = new ServerProcess(start);
    }

    public string Log => _process.Log;

    /// <summary>Waits until the server says that it serves.</summary>
    /// <returns>Null, or what happened instead.</returns>
    public string? WaitUntilReady() => WaitFor("READY=1");

    /// <summary>SIGTERM; the server says that it stops, and does.</summary>
    /// <returns>Null, or what happened instead.</returns>
    public string? Stop()
    {
        if (_process.HasExited)
            return $"ended by itself with {_process.ExitCode}";
        _process.BeginStop();
        string? silent = WaitFor("STOPPING=1");
        return _process.WaitForExit(s_limit) ? silent : "does not stop";
    }

    public void Dispose()
    {
        _process.Dispose();
        _notifications.Dispose();
    }

    private string? WaitFor(string state)
    {
        var waited = Stopwatch.StartNew();
        while (true)
        {
            bool hasEnded = _process.HasExited; // Before the look: its last words count.
            ReadNotifications();
            if (_states.Contains(state))
                return null;
            if (hasEnded)
                return $"ended with {_process.ExitCode} without {state}";
            if (waited.Elapsed > s_limit)
                return $"no {state} in {s_limit.TotalSeconds} s";
        }
    }

    private void ReadNotifications()
    {
        byte[] buffer = new byte[4096];
        try
        {
            int length = _notifications.Receive(buffer);
            _states.AddRange(Encoding.UTF8.GetString(buffer, 0, length).Split('\n'));
        }
        catch (SocketException exception) when (exception.SocketErrorCode is SocketError.TimedOut or SocketError.WouldBlock)
        {
            // Nothing new.
        }
    }
}
