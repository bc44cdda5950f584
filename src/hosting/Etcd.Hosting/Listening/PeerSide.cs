using System.Net;
using Etcd.Enrollment.Joining;
using Etcd.Enrollment.Rotating;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Hosting.Configuration;
using Etcd.Kubernetes.Running;
using Etcd.Networking.Sockets;
using Etcd.Peer;
using Etcd.Server;
using Etcd.Server.Lifecycle;
using Etcd.Server.Peers;
using Etcd.Tls;
using Microsoft.AspNetCore.Connections;

namespace Etcd.Hosting.Listening;

/// <summary>This process's connections with the other members: the ways out, and the listeners of the peer URLs.</summary>
internal sealed class PeerSide : IAsyncDisposable
{
    private static readonly TimeSpan s_stopPatience = TimeSpan.FromSeconds(1);

    private readonly ServerOptions _server;
    private readonly PeerOptions _options;
    private readonly PeerNetwork _network;
    private readonly PeerCalls _calls;
    private readonly TlsPolicy _tls;
    private readonly Logger _log;
    private PeerListener? _listener;

    /// <param name="sockets">Has the addresses of the peer URLs; null if this process does not listen on them.</param>
    public PeerSide(ServerOptions options, TlsPolicy tls, ListenSockets? sockets, MetricRegistry registry, Logger log)
    {
        (_server, _tls, _log) = (options, tls, log);
        PeerSource source = SourceOf(options);
        _options = options.Peer with { Sockets = sockets, LocalAddress = source.Address, LocalName = source.Name, Tls = tls };
        _calls = new PeerCalls(_options);
        _network = new PeerNetwork(_options, registry, TimeProvider.System, log, _calls);
    }

    /// <summary>For the member that is about to start.</summary>
    public PeerLinks Links => new(_network, _calls);

    public PostOffer PostOffer => _calls.OfferAuthorityAsync;

    /// <inheritdoc cref="PeerNetwork.IsConnectedBothWays"/>
    public bool IsConnectedBothWays(ulong memberId) => _network.IsConnectedBothWays(memberId);

    /// <summary>Opens the peer URLs; the member runs.</summary>
    /// <exception cref="IOException">An address is in use or not ours.</exception>
    public async Task ListenAsync(MemberRun run, IManagedPeers? managed, AdmissionOptions? joins, PodAdmission? pods)
    {
        (Member member, IReadOnlyList<Uri> urls) = (run.Member, _server.ListenPeerUrls);
        var audit = new PeerAudit(member.Audit, TimeProvider.System, _log.For("rafthttp"));
        _listener = new PeerListener(_network, member.PeerAnswers, _options, _log)
        {
            Managed = managed,
            AdmitPodAsync = pods is not null ? (request, call) => pods.DecideAsync(request, call, audit) : null,
            Audit = audit,
            InvariantFailed = member.Stop,
            IsDataOpenTo = new OpenData(_server, member).IsOpenTo,
        };
        Func<ConnectionDelegate, ConnectionDelegate>? joinLayer =
            joins is null ? null : JoinLayer.Open(run, joins, _server, _tls, audit, _log.For("enrollment"));
        foreach (IGrouping<EndPoint, Uri> address in urls.GroupBy(ListenAddress.Of))
        {
            bool isSecure = address.Any(TransportPolicies.IsSecure);
            bool isMixed = isSecure && !address.All(TransportPolicies.IsSecure);
            _listener.Listen(address.Key, !isSecure ? null : listener =>
            {
                if (joinLayer is not null)
                    listener.Use(joinLayer);
                _tls.Secure(listener, ListenerKind.Peer, acceptsClearText: isMixed);
            });
        }
        await _listener.StartAsync(run.Stopping);
        foreach (Uri url in urls)
            _log.For("hosting").Info("serving peer traffic", ("address", ListenAddress.Print(url)));
    }

    /// <summary>Where this member's connections to the others come from.</summary>
    public static PeerSource SourceOf(ServerOptions options)
    {
        if (!options.DialsFromAdvertisedAddress)
            return new PeerSource();
        string[] hosts =
            [.. options.InitialAdvertisePeerUrls.Where(static url => !ListenAddress.IsUnix(url)).Select(static url => url.IdnHost)];
        // Other machines know this one by it; a loopback address would not reach them.
        IPAddress? advertised = hosts.Select(static host => HostAddresses.TryParse(host, out IPAddress? address) ? address : null)
            .FirstOrDefault(static address => address is not null && !IPAddress.IsLoopback(address));
        // Compat: Go's etcd ignores host names here, so they count only with --ca-dir.
        string? name = options.CaDir.Length > 0 ? hosts.FirstOrDefault(static host => !HostAddresses.TryParse(host, out _)) : null;
        return new PeerSource(advertised, name);
    }

    /// <summary>Writes the counts of rejected requests, while the member's audit log is still open.</summary>
    public void FlushRejections() => _listener?.Audit.Flush();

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
