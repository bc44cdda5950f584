using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;

namespace Etcd.Hosting.Systemd;

/// <summary>Tells systemd how the service is (<c>Type=notify</c>, sd_notify(3)): one datagram per state to the socket named in
/// <c>NOTIFY_SOCKET</c>. Does nothing where there is none.</summary>
/// <remarks>With <c>WatchdogSec=</c> in the unit, systemd restarts a service that stops sending <c>WATCHDOG=1</c>. Go's etcd never
/// sends that, so a unit that must run both servers sets <c>REQUEST_WATCHDOG_SEC</c>, and this server asks for the watchdog.</remarks>
internal sealed class ServiceNotifier
{
    private readonly UnixDomainSocketEndPoint? _socket;
    private readonly TimeSpan _watchdog;
    private readonly bool _requestsWatchdog;
    private readonly TimeProvider _clock;
    private readonly Logger _log;

    /// <param name="environment">The variables of the process.</param>
    public ServiceNotifier(IReadOnlyDictionary<string, string> environment, TimeProvider clock, Logger log)
    {
        (_clock, _log) = (clock, log.For("systemd"));
        string path = environment.GetValueOrDefault("NOTIFY_SOCKET", "");
        if (path.Length == 0)
            return;
        if (!Socket.OSSupportsUnixDomainSockets)
        {
            _log.Warn("cannot tell systemd that the member is ready", ("fix", "add AF_UNIX to RestrictAddressFamilies= in its unit"));
            return;
        }
        _socket = new UnixDomainSocketEndPoint(path[0] == '@' ? '\0' + path[1..] : path); // An @ stands for the abstract namespace.
        string watched = environment.GetValueOrDefault("WATCHDOG_PID", "");
        bool isForUs = watched.Length == 0 || watched == Environment.ProcessId.ToString(CultureInfo.InvariantCulture);
        if (isForUs && long.TryParse(environment.GetValueOrDefault("WATCHDOG_USEC", ""), CultureInfo.InvariantCulture, out long microseconds))
            _watchdog = TimeSpan.FromMicroseconds(microseconds);
        if (environment.ContainsKey("WATCHDOG_USEC") || environment.GetValueOrDefault("REQUEST_WATCHDOG_SEC") is not [_, ..] requested)
            return;
        if (ushort.TryParse(requested, CultureInfo.InvariantCulture, out ushort seconds))
            (_watchdog, _requestsWatchdog) = (TimeSpan.FromSeconds(seconds), true);
        else
            _log.Warn("REQUEST_WATCHDOG_SEC is not a number of seconds up to 65535, so there is no watchdog", ("value", requested));
    }

    public void Starting(string status) => Send($"STATUS={status}");

    /// <summary>Sends the status at once, and whenever it has changed, until canceled.</summary>
    public async Task FollowAsync(Func<string> status, CancellationToken cancellationToken)
    {
        if (_socket is null)
            return;
        string? sent = null;
        while (true)
        {
            if (status().ReplaceLineEndings(" ") is var present && present != sent)
                Send($"STATUS={sent = present}");
            await _clock.DelayAligned(TimeSpan.FromSeconds(1), cancellationToken);
        }
    }

    /// <summary>Serves clients; systemd starts what waits for this service.</summary>
    public void Ready() => Send($"READY=1\nSTATUS={IRunningServer.Serving}");

    public void Stopping() => Send("STOPPING=1\nSTATUS=stopping");

    /// <summary>Reports twice per watchdog interval, as long as the service's pulse moves.</summary>
    /// <param name="pulse">A number that changes while the service works.</param>
    public async Task WatchAsync(Func<long> pulse, CancellationToken cancellationToken)
    {
        if (_watchdog <= TimeSpan.Zero)
            return;
        if (_requestsWatchdog)
            Send($"WATCHDOG_USEC={(long)_watchdog.TotalMicroseconds}");
        using var timer = new PeriodicTimer(_watchdog / 2, _clock);
        long last = -1;
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            long now = pulse();
            if (now != last)
                Send("WATCHDOG=1");
            else
                _log.Error("the member makes no progress; systemd will restart it if this continues", ("watchdog", _watchdog));
            last = now;
        }
    }

    private void Send(string state)
    {
        if (_socket is null)
            return;
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            socket.SendTo(Encoding.UTF8.GetBytes(state), _socket);
        }
        catch (SocketException exception)
        {
            _log.Warn("could not send the state of the service to systemd", ("state", state), ("error", exception.Message));
        }
    }
}
