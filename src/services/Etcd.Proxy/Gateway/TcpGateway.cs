using System.Net;
using System.Net.Sockets;
using Etcd.Foundation.Logging;
using Etcd.Networking.Dialling;
using Etcd.Networking.Sockets;

namespace Etcd.Proxy.Gateway;

/// <summary>Connects each client with one of several servers and passes bytes both ways without looking at them, so TLS works through it.</summary>
public sealed class TcpGateway : IAsyncDisposable
{
    /// <summary>Each connection to a server takes one of this machine's ports, and there are not many more than this.</summary>
    private const int MostConnections = 30_000;

    private const int Backlog = 512;

    /// <summary>Gives up a host that swallows packets after its limit; Go's gateway waits as long as the kernel does, about two minutes.</summary>
    private static readonly Dialer s_dialer = new() { Limit = TimeSpan.FromSeconds(5) };

    /// <summary>When the process has no file descriptors left, new ones come from connections that end.</summary>
    private static readonly TimeSpan s_pauseWithoutDescriptors = TimeSpan.FromSeconds(1);

    private readonly Socket _listener;
    private readonly EndpointChoice _choice;
    private readonly TimeSpan _retryDelay;
    private readonly Logger _log;
    private readonly CancellationTokenSource _stopping = new();
    private readonly SemaphoreSlim _free = new(MostConnections);
    private readonly Task _accepting;
    private readonly Task _watching;

    private TcpGateway(Socket listener, IReadOnlyList<GatewayEndpoint> endpoints, TimeSpan retryDelay, Logger log)
    {
        (_listener, _retryDelay, _log) = (listener, retryDelay, log);
        _choice = new EndpointChoice(endpoints, Random.Shared);
        log.Info("ready to proxy client requests", ("endpoints", endpoints.Select(static endpoint => endpoint.Place.ToString())));
        _accepting = AcceptAsync();
        _watching = RetryAsync();
    }

    public IPEndPoint EndPoint => (IPEndPoint)_listener.LocalEndPoint!;

    /// <param name="address">Port 0: the kernel chooses.</param>
    /// <param name="endpoints">At least one.</param>
    /// <param name="retryDelay">Between two looks whether an endpoint that failed answers again; positive.</param>
    /// <exception cref="SocketException">The address is in use or not ours.</exception>
    public static TcpGateway Start(IPEndPoint address, IReadOnlyList<GatewayEndpoint> endpoints, TimeSpan retryDelay, Logger log)
    {
        Socket listener = new ListenSockets().Take(address);
        try
        {
            listener.Listen(Backlog);
            return new TcpGateway(listener, endpoints, retryDelay, log);
        }
        catch
        {
            listener.Dispose();
            throw;
        }
    }

    /// <summary>Cuts off every connection.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        _listener.Dispose();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        for (int i = 0; i < MostConnections; i++)
            await _free.WaitAsync(CancellationToken.None); // Each connection gives its place back when it has ended.
        _stopping.Dispose();
        _free.Dispose();
    }

    private async Task AcceptAsync()
    {
        bool hasWarned = false;
        while (true)
        {
            if (_free.CurrentCount == 0 && !hasWarned)
            {
                hasWarned = true;
                _log.Warn("no more clients are accepted until one leaves", ("connections", MostConnections));
            }
            await _free.WaitAsync(_stopping.Token);
            try
            {
                Socket client = await _listener.AcceptAsync(_stopping.Token);
                Dialer.KeepAlive(client);
                _ = ServeAsync(client);
            }
            catch (SocketException problem)
            {
                _free.Release();
                if (problem.SocketErrorCode is not (SocketError.ConnectionAborted or SocketError.ConnectionReset))
                {
                    _log.Warn("failed to accept a client", LogField.Error(problem));
                    await Task.Delay(s_pauseWithoutDescriptors, _stopping.Token);
                }
            }
            catch
            {
                _free.Release();
                throw;
            }
        }
    }

    private async Task ServeAsync(Socket client)
    {
        await Task.Yield(); // The next client does not wait for this one.
        try
        {
            using (client)
            using (Socket? server = await ConnectAsync())
            {
                if (server is not null)
                    await SocketPair.RunAsync(client, server, _stopping.Token);
            }
        }
        catch (Exception over) when (over is SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // One of the two connections broke, or the gateway stops.
        }
        finally
        {
            _free.Release();
        }
    }

    /// <returns>Null if no server answers.</returns>
    private async Task<Socket?> ConnectAsync()
    {
        HashSet<GatewayEndpoint> tried = [];
        while (_choice.Next(tried) is { } endpoint)
        {
            tried.Add(endpoint);
            try
            {
                Socket server = await DialAsync(endpoint);
                if (_choice.MarkAnswered(endpoint))
                    _log.Info("activated", ("address", endpoint.Place.ToString()));
                return server;
            }
            catch (SocketException problem)
            {
                if (_choice.MarkFailed(endpoint))
                    _log.Warn("deactivated endpoint", ("address", endpoint.Place.ToString()), ("interval", _retryDelay), LogField.Error(problem));
            }
        }
        return null;
    }

    /// <summary>Looks after endpoints that failed.</summary>
    private async Task RetryAsync()
    {
        while (true)
        {
            await Task.Delay(_retryDelay, _stopping.Token);
            await Task.WhenAll(_choice.Failed.Select(TryAgainAsync));
        }
    }

    private async Task TryAgainAsync(GatewayEndpoint endpoint)
    {
        try
        {
            (await DialAsync(endpoint)).Dispose();
            if (_choice.MarkAnswered(endpoint))
                _log.Info("activated", ("address", endpoint.Place.ToString()));
        }
        catch (SocketException problem)
        {
            _log.Warn("failed to activate endpoint (stay inactive for another interval)", ("address", endpoint.Place.ToString()), ("interval", _retryDelay), LogField.Error(problem));
        }
    }

    /// <summary>Dials by name each time, so that an address that moves is found again.</summary>
    /// <exception cref="SocketException">The server does not answer, or not in time.</exception>
    private async Task<Socket> DialAsync(GatewayEndpoint endpoint) =>
        await s_dialer.ConnectAsync(new DnsEndPoint(endpoint.Place.Host, endpoint.Place.Port), _stopping.Token);
}
