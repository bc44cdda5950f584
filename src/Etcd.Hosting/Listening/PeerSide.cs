using System.Net;
using Etcd.Enrollment.Rotating;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Joining;
using Etcd.Networking.Sockets;
using Etcd.Peer;
using Etcd.Server;
using Etcd.Server.Peers;
using Etcd.Tls;

namespace Etcd.Hosting.Listening;

/// <summary>This process's connections with the other members: the ways out, and the listeners of the peer URLs.</summary>
internal sealed class PeerSide : IAsyncDisposable
{
    private static readonly TimeSpan s_stopPatience = TimeSpan.FromSeconds(1);

    private readonly PeerOptions _options;
    private readonly PeerNetwork _network;
    private readonly PeerCalls _calls;
    private readonly TlsPolicy _tls;
    private readonly Logger _log;
    private PeerListener? _listener;

    /// <param name="sockets">Has the addresses of the peer URLs; null if this process does not listen on them.</param>
    public PeerSide(ServerOptions options, TlsPolicy tls, ListenSockets? sockets, MetricRegistry registry, Logger log)
    {
        (_tls, _log) = (tls, log);
        _options = options.Peer with { Sockets = sockets, LocalAddress = options.DialsFromAdvertisedAddress ? AdvertisedAddress(options) : null, Tls = tls };
        _network = new PeerNetwork(_options, registry, TimeProvider.System, log);
        _calls = new PeerCalls(_options);
    }

    /// <summary>For the member that is about to start.</summary>
    public PeerLinks Links => new(_network, _calls);

    public PostOffer PostOffer => _calls.OfferAuthorityAsync;

    /// <summary>Null without <c>--ca-dir</c>; set before <see cref="ListenAsync"/>.</summary>
    public IManagedPeers? Managed { get; set; }

    /// <summary>Opens the peer URLs; the member runs.</summary>
    /// <exception cref="IOException">An address is in use or not ours.</exception>
    public async Task ListenAsync(Member member, IReadOnlyList<Uri> urls, JoinSide? joins, CancellationToken cancellationToken)
    {
        _listener = new PeerListener(_network, member.PeerAnswers, _options, _log) { Managed = Managed };
        foreach (IGrouping<EndPoint, Uri> address in urls.GroupBy(ListenAddress.Of))
        {
            bool isSecure = address.Any(TransportPolicies.IsSecure);
            bool isMixed = isSecure && !address.All(TransportPolicies.IsSecure);
            _listener.Listen(address.Key, !isSecure ? null : listener =>
            {
                if (joins is not null)
                    listener.Use(joins.Divert);
                _tls.Secure(listener, ListenerKind.Peer, acceptsClearText: isMixed);
            });
        }
        await _listener.StartAsync(cancellationToken);
        foreach (Uri url in urls)
            _log.For("hosting").Info("serving peer traffic", ("address", ListenAddress.Print(url)));
    }

    /// <summary>Other machines know this one by it; a loopback address would not reach them.</summary>
    private static IPAddress? AdvertisedAddress(ServerOptions options) =>
        options.InitialAdvertisePeerUrls
            .Select(static url => HostAddresses.TryParse(url.IdnHost, out IPAddress? address) ? address : null)
            .FirstOrDefault(static address => address is not null && !IPAddress.IsLoopback(address));

    /// <summary>To be called after the member has stopped.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_listener is not null)
        {
            using var patience = new CancellationTokenSource(s_stopPatience);
            await _listener.StopAsync(patience.Token);
            await _listener.DisposeAsync();
        }
        await _network.StopAsync();
        _calls.Dispose();
    }
}
