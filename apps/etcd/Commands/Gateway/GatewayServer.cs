using System.Net;
using System.Net.Sockets;
using Etcd.Foundation.Logging;
using Etcd.Hosting;
using Etcd.Hosting.Discovery;
using Etcd.Hosting.Listening;
using Etcd.Networking.Dns;
using Etcd.Networking.Sockets;
using Etcd.Proxy.Gateway;
using Etcd.Server.Boot;

namespace Etcd.App.Commands.Gateway;

/// <summary>A gateway in this process (<c>etcd gateway start</c>).</summary>
internal sealed class GatewayServer : IRunningServer
{
    /// <summary>Go's value for a delay of zero.</summary>
    private static readonly TimeSpan s_usualRetryDelay = TimeSpan.FromMinutes(5);

    private readonly TcpGateway _gateway;

    private GatewayServer(TcpGateway gateway) => _gateway = gateway;

    public Task<Exception?> Stopped { get; } = new TaskCompletionSource<Exception?>().Task;

    /// <exception cref="BootException">An address is wrong, in use or not ours, or leads back to the gateway; the message is Go's.</exception>
    public static async Task<GatewayServer> StartAsync(GatewayOptions options, Logger log, CancellationToken cancellationToken)
    {
        log = log.For("tcpproxy");
        var discovery = new ClientSrvDiscovery(options.Discovery, DnsClient.FromFile().LookupSrv, log);
        IReadOnlyList<DiscoveredClientUrl> discovered = await discovery.FindAsync(cancellationToken);
        GatewayEndpoint[] endpoints = discovered.Count > 0
            ? [.. discovered.Select(static url => new GatewayEndpoint(new HostPort(url.Record.Target, url.Record.Port), url.Record.Priority, url.Record.Weight))]
            : [.. options.Endpoints.Select(Parse)];

        if (!HostPort.TryParse(options.ListenAddress, out HostPort? listen))
            throw new BootException($"failed to validate listen address: {options.ListenAddress}", "write host:port");
        IPAddress[] own = await ResolveAsync(listen.Host) ?? throw new BootException($"failed to resolve listen host: {listen.Host}", "give an address of this machine; 0.0.0.0 is all of them");
        await CheckEndpointsAsync(endpoints, options.ListenAddress, listen.Port, own);
        if (endpoints.Length == 0)
            throw new BootException("no endpoints found", "name the members' client addresses in --endpoints");
        try
        {
            TimeSpan delay = options.RetryDelay > TimeSpan.Zero ? options.RetryDelay : s_usualRetryDelay;
            return new GatewayServer(TcpGateway.Start(new IPEndPoint(own[0], listen.Port), endpoints, delay, log));
        }
        catch (SocketException problem)
        {
            throw ListenFailure.Of("--listen-addr", listen.ToString(), problem);
        }
    }

    public ValueTask DisposeAsync() => _gateway.DisposeAsync();

    private static GatewayEndpoint Parse(string text) =>
        HostPort.TryParseEndpoint(text, out HostPort? place) ? new GatewayEndpoint(place) : throw new BootException($"error parsing endpoint \"{text}\"", "write host:port");

    /// <summary>A gateway that connects to itself does so until no port is left.</summary>
    private static async Task CheckEndpointsAsync(GatewayEndpoint[] endpoints, string listenAddress, ushort listenPort, IPAddress[] own)
    {
        bool isEverywhere = own.Any(HostAddresses.IsWildcard);
        foreach (HostPort place in endpoints.Select(static endpoint => endpoint.Place))
        {
            IPAddress[] addresses = await ResolveAsync(place.Host)
                ?? throw new BootException($"failed to resolve endpoint host: {place.Host}", "the name must be known to DNS or /etc/hosts when the gateway starts");
            IPAddress? self = Array.Find(addresses, address => own.Contains(address) || (isEverywhere && LocalAddresses.Contains(address)));
            if (place.Port == listenPort && self is not null)
            {
                throw new BootException(
                    $"SRV or endpoint ({place}->{new HostPort(self.ToString(), place.Port)}) should not resolve to the gateway listen addr ({listenAddress})",
                    "name the members in --endpoints, or choose another --listen-addr");
            }
        }
    }

    private static async Task<IPAddress[]?> ResolveAsync(string host)
    {
        try
        {
            return host.Length == 0 ? null : await HostAddresses.ResolveAsync(host, CancellationToken.None);
        }
        catch (SocketException)
        {
            return null;
        }
    }
}
