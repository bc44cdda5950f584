using System.Net;
using System.Net.Sockets;
using Etcd.Foundation.Platform;
using Etcd.Networking.Polling;
using Etcd.Networking.Sockets;

namespace Etcd.Networking.Dialling;

/// <summary>Connects to servers, for every client in the house: by TCP to any address of a name, or by unix socket.</summary>
/// <remarks>Attempts at several addresses overlap (RFC 8305), so that one which swallows packets costs a quarter of a second:
/// <code>
///   2001:db8::1  ├─── no answer ─ ─ ─ ─ ─ ─ ─ ┤ given up
///   192.0.2.1         ├ 250 ms later, connected ┤
/// </code>
/// TCP asks a silent server every 30 s whether it is still there, as Go's clients do. Thread-safe.</remarks>
public sealed class Dialer
{
    // "Connection Attempt Delay" of RFC 8305 §8.
    private static readonly TimeSpan s_nextAttempt = TimeSpan.FromMilliseconds(250);

    /// <summary>Without a limit of its own.</summary>
    public static Dialer Default { get; } = new();

    /// <summary>Goes through <c>HTTPS_PROXY</c> with or without TLS, as Go's gRPC does.</summary>
    public static Dialer Tunnelling { get; } = new() { Proxy = new EnvironmentProxy() };

    /// <summary>For looking up the name and connecting together.</summary>
    public TimeSpan Limit { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>Where TCP connections come from; null: the system chooses.</summary>
    public IPAddress? LocalAddress { get; init; }

    /// <summary>Chooses an HTTP proxy to tunnel through, for a <see cref="DnsEndPoint"/>; null: none.</summary>
    public IWebProxy? Proxy { get; init; }

    /// <summary>The caller makes a <see cref="ConnectedSocket"/> of each socket.</summary>
    public bool IsForPolling { get; init; }

    /// <summary>The system's resolver, which knows the machine's hosts file and search list.</summary>
    internal Func<string, CancellationToken, Task<IPAddress[]>> Resolve { get; init; } = System.Net.Dns.GetHostAddressesAsync;

    /// <summary>Makes TCP notice a peer whose machine is gone; for connections that were accepted, too.</summary>
    /// <param name="seconds">Before the first probe, and between two. Go's etcd has the same default.</param>
    public static void KeepAlive(Socket socket, int seconds = 30)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, optionValue: true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, seconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, seconds);
    }

    /// <summary>For the <c>ConnectCallback</c> of a <see cref="SocketsHttpHandler"/>.</summary>
    /// <inheritdoc cref="ConnectAsync"/>
    public async ValueTask<Stream> OpenAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken) =>
        new NetworkStream(await ConnectAsync(context.DnsEndPoint, cancellationToken), ownsSocket: true);

    /// <param name="remote">A <see cref="DnsEndPoint"/>, whose host may be an address, an <see cref="IPEndPoint"/> or a <see cref="UnixDomainSocketEndPoint"/>.</param>
    /// <exception cref="SocketException">The name is unknown, or nobody answers at any of its addresses within the limit
    /// (<see cref="SocketError.TimedOut"/>). A refusal by the machine counts more than silence.</exception>
    public async ValueTask<Socket> ConnectAsync(EndPoint remote, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Limit);
        try
        {
            if (remote is not DnsEndPoint name)
                return await AttemptAsync(remote, limit.Token);
            return Proxy is not null && ProxyTunnel.ProxyFor(Proxy, name) is { } proxy
                ? await TunnelAsync(proxy, name, limit.Token)
                : await DirectAsync(name, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new SocketException((int)SocketError.TimedOut);
        }
    }

    /// <summary>The resolver's order, in which IPv4 and IPv6 take turns (RFC 8305 §4).</summary>
    internal static IPAddress[] InTurns(IEnumerable<IPAddress> found) =>
    [
        .. found
            .GroupBy(static address => address.AddressFamily)
            .SelectMany(static (family, preference) => family.Select((address, turn) => (address, turn, preference)))
            .OrderBy(static candidate => (candidate.turn, candidate.preference))
            .Select(static candidate => candidate.address),
    ];

    private async Task<Socket> DirectAsync(DnsEndPoint name, CancellationToken cancellationToken)
    {
        if (HostAddresses.TryParse(name.Host, out IPAddress? address))
            return await AttemptAsync(new IPEndPoint(address, name.Port), cancellationToken);
        IEnumerable<IPAddress> found = await Resolve(name.Host, cancellationToken);
        if (LocalAddress is { } local)
            found = found.Where(candidate => candidate.AddressFamily == local.AddressFamily);
        return await AttemptAllAsync(InTurns(found), name.Port, cancellationToken);
    }

    private async Task<Socket> TunnelAsync(Uri proxy, DnsEndPoint server, CancellationToken cancellationToken)
    {
        Socket? socket = null;
        try
        {
            socket = await DirectAsync(new DnsEndPoint(proxy.IdnHost, proxy.Port), cancellationToken);
            await ProxyTunnel.OpenAsync(socket, server, Proxy!.Credentials?.GetCredential(proxy, "Basic"), cancellationToken);
            (Socket open, socket) = (socket, null);
            return open;
        }
        catch (SocketException problem)
        {
            // Another code, so that nobody takes the proxy's failure for the server's.
            throw new SocketException(
                (int)SocketError.NetworkDown, $"proxy {proxy.Authority}: {problem.Message} (NO_PROXY={server.Host} avoids the proxy)");
        }
        finally
        {
            socket?.Dispose();
        }
    }

    private async Task<Socket> AttemptAllAsync(IPAddress[] addresses, int port, CancellationToken cancellationToken)
    {
        using var decided = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        List<Task<Socket>> running = [];
        var problem = new SocketException((int)SocketError.HostNotFound);
        try
        {
            for (int next = 0; next < addresses.Length || running.Count > 0;)
            {
                if (next < addresses.Length)
                    running.Add(AttemptAsync(new IPEndPoint(addresses[next++], port), decided.Token));
                Task pause = Task.Delay(next < addresses.Length ? s_nextAttempt : Timeout.InfiniteTimeSpan, decided.Token);
                Task ended = await Task.WhenAny([pause, .. running]);
                if (ended is not Task<Socket> attempt)
                {
                    await pause; // Throws if the caller has given up.
                    continue;
                }
                running.Remove(attempt);
                try
                {
                    return await attempt;
                }
                catch (SocketException failure)
                {
                    if (problem.SocketErrorCode != SocketError.ConnectionRefused)
                        problem = failure;
                }
            }
            throw problem;
        }
        finally
        {
            await decided.CancelAsync();
            foreach (Task<Socket> late in running)
                _ = CloseAsync(late);
        }
    }

    private static async Task CloseAsync(Task<Socket> late)
    {
        try
        {
            (await late).Dispose();
        }
        catch (Exception problem) when (problem is SocketException or OperationCanceledException)
        {
            // Expected: it was cancelled because another attempt succeeded.
        }
    }

    private async Task<Socket> AttemptAsync(EndPoint remote, CancellationToken cancellationToken)
    {
        bool isTcp = remote is IPEndPoint;
        Socket socket = isTcp
            ? new Socket(remote.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }
            : new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            if (remote is IPEndPoint server)
            {
                KeepAlive(socket);
                WindowsSockets.SkipRetriesOnLoopback(socket, server.Address);
            }
            if (isTcp && LocalAddress is { } local)
                socket.Bind(new IPEndPoint(local, 0));
            if (IsForPolling && SocketThreads.AreAvailable && remote is IPEndPoint address)
                await PolledSocket.ConnectAsync(socket, address, cancellationToken);
            else
                await socket.ConnectAsync(remote, cancellationToken);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
