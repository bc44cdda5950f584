using System.Net;
using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Http;
using Etcd.Peer.Serving;
using Etcd.Protocol.Joining;
using Etcd.Server.Peers;
using Etcd.Tls;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Etcd.Peer;

/// <summary>Serves the peer URLs of this member. Raft's requests are refused until <see cref="PeerNetwork.Start"/>.</summary>
public sealed class PeerListener : IAsyncDisposable
{
    private static readonly TimeSpan s_headersLimit = TimeSpan.FromSeconds(5);
    // Longer than the time between two probes, so that members keep their connections; short, because idle ones count towards the limit.
    private static readonly TimeSpan s_idleLimit = TimeSpan.FromSeconds(30);

    private readonly PeerNetwork _network;
    private readonly IPeerAnswers _answers;
    private readonly TlsPolicy? _verifier;
    private readonly Logger _log;
    private readonly KestrelHost _kestrel;
    private readonly CancellationTokenSource _stopping = new();
    private QuestionEndpoints? _questions;

    /// <param name="answers">For the questions that are not raft's.</param>
    public PeerListener(PeerNetwork network, IPeerAnswers answers, PeerOptions options, Logger log)
    {
        (_network, _answers, _log) = (network, answers, log.For("rafthttp"));
        _verifier = options.Tls is { Settings.DemandsClientCertificate: true } tls ? tls : null;
        Audit = new PeerAudit(audit: null, network.Clock, _log);
        _kestrel = new KestrelHost(
            _log, options.Sockets,
                new ConnectionLimit(DescriptorBudget.OfProcess, options.MaxConnections, ConnectionLimit.ReservedFromPeers, _log))
        {
            WritersTakeTurns = false, // A heartbeat would wait there behind requests.
        };
    }

    /// <summary>Where the server really listens, in the order of the <see cref="Listen"/> calls; empty before the start.</summary>
    public IEnumerable<EndPoint> EndPoints => _kestrel.EndPoints;

    /// <summary>Null without <c>--ca-dir</c>.</summary>
    public IManagedPeers? Managed { get; init; }

    /// <summary>Decides a pod's request to join; null without <c>--statefulset</c>.</summary>
    public Func<JoinRequest, PeerRequest, Task<JoinResponse>>? AdmitPodAsync { get; init; }

    public PeerAudit Audit { get; init; }

    /// <summary>Is told of an invariant that has failed in a route.</summary>
    public Action<InvariantException>? InvariantFailed { get; init; }

    /// <summary>Whether the client port gives all data to a caller without credentials. Gets the address that was called and the caller's;
    /// both are null on a unix socket. By default it does not.</summary>
    public Func<IPAddress?, IPAddress?, bool> IsDataOpenTo { get; init; } = static (_, _) => false;

    /// <summary>Adds a listener; before the start.</summary>
    /// <param name="endPoint">An <see cref="IPEndPoint"/> (port 0: the kernel chooses) or a unix socket.</param>
    /// <param name="secure">Adds TLS to the listener's connections; null for clear text.</param>
    public void Listen(EndPoint endPoint, Action<ListenOptions>? secure = null) => _kestrel.Listen(endPoint, secure);

    /// <exception cref="IOException">An address is in use or not ours.</exception>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        _questions = new QuestionEndpoints(_answers, _network.Clock);
        var gate = new Gatekeeper(_network, _network.Clock);
        var rights = new PeerRights(_verifier, IsDataOpenTo, _answers, Audit);
        var application = new PeerApplication(_network, rights, _log, _stopping.Token)
        {
            InvariantFailed = InvariantFailed,
            Raft = new RaftEndpoints(_network, gate, _network.Clock),
            Snapshots = new SnapshotEndpoint(_network, gate),
            Questions = _questions,
            Leases = new LeaseEndpoints(_answers),
            Repairs = new RepairEndpoints(_answers, rights, Audit),
            Managed = Managed is null ? null : new ManagedEndpoints(Managed),
            Pods = AdmitPodAsync is null ? null : new PodEndpoint(AdmitPodAsync, rights),
        };
        return _kestrel.StartAsync(application, Limit, cancellationToken);
    }

    /// <summary>Stops accepting and ends what runs.</summary>
    /// <param name="cancellationToken">When it fires, what still runs is cut off.</param>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync();
        await _kestrel.StopAsync(cancellationToken);
        Audit.Flush();
    }

    public async ValueTask DisposeAsync()
    {
        await _kestrel.DisposeAsync();
        _questions?.Dispose();
        _stopping.Dispose();
    }

    private static void Limit(KestrelServerOptions kestrel)
    {
        KestrelServerLimits limits = kestrel.Limits;
        limits.RequestHeadersTimeout = s_headersLimit;
        limits.KeepAliveTimeout = s_idleLimit;
        // Every endpoint has a limit of its own; a database has none.
        limits.MaxRequestBodySize = null;
        // Streams are silent between messages; their writer has a limit of its own.
        limits.MinResponseDataRate = null;
    }
}
