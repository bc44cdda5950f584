using System.IO.Pipelines;
using Etcd.Peer.Wire;
using Etcd.Protocol.Raft;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Peer.Connections;

/// <summary>Everything between this member and one other: two streams each way, posted messages, snapshots, probes.</summary>
internal sealed class PeerLink
{
    /// <summary>Thousands of messages may find the queue full, and each would be a line.</summary>
    public static readonly TimeSpan FullLogPeriod = TimeSpan.FromSeconds(5);

    private readonly ulong _id;
    private readonly string _peer;
    private readonly NetworkContext _context;
    private readonly UrlPicker _urls;
    private readonly PeerStatus _status;
    private readonly RetryPace _pace;
    private readonly OutgoingStream _append;
    private readonly OutgoingStream _general;
    private readonly IncomingStream _incomingGeneral;
    private readonly Pipeline _pipeline;
    private readonly SnapshotPost _snapshots;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _loops;
    private readonly LogThrottle _full;
    // Used until the member's version is known: every version reads the oldest form.
    private volatile WireDialect _dialect = WireDialect.Gogo;

    public PeerLink(ulong id, IReadOnlyList<string> peerUrls, NetworkContext context)
    {
        (_id, _peer, _context) = (id, NetworkContext.Hex(id), context);
        context.Log.Info("starting remote peer", ("remote-peer-id", _peer));
        _urls = new UrlPicker(peerUrls);
        _status = new PeerStatus(id, context);
        _pace = new RetryPace(context.Options.RedialInterval, context.Clock);
        _full = new LogThrottle(context.Clock, FullLogPeriod);
        _append = new OutgoingStream(StreamKind.Append, id, _status, context);
        _general = new OutgoingStream(StreamKind.General, id, _status, context);
        _pipeline = new Pipeline(id, _urls, _status, _pace, () => _dialect, context);
        _snapshots = new SnapshotPost(id, _urls, _status, () => _dialect, context);
        _incomingGeneral = Incoming(StreamKind.General);
        _loops = Task.WhenAll(
            Incoming(StreamKind.Append).RunAsync(_stopping.Token),
            _incomingGeneral.RunAsync(_stopping.Token),
            WarnWhileUnreachedAsync(_stopping.Token),
            new Prober(id, _urls, context).RunAsync(_stopping.Token));
        context.Log.Info("started remote peer", ("remote-peer-id", _peer));
    }

    public IReadOnlyList<string> Urls => _urls.Urls;

    public TimeSpan? ActiveFor => _status.ActiveFor;

    public bool IsConnectedBothWays => _general.IsConnected && _incomingGeneral.IsConnected;

    /// <summary>Sends a message by the first way that is open (docs/formats/peer.md#routes-of-messages). Never waits.</summary>
    public void Send(Message message)
    {
        QueueOutcome outcome = message.Type == MessageType.App ? _append.TrySend(message) : QueueOutcome.Closed;
        if (outcome == QueueOutcome.Closed)
            outcome = _general.TrySend(message);
        if (outcome == QueueOutcome.Closed)
            outcome = _pipeline.TrySend(message);
        if (outcome == QueueOutcome.Full)
            Drop(message);
    }

    public void SendSnapshot(OutgoingSnapshot snapshot) => _snapshots.Send(snapshot);

    /// <summary>The member has sent a request, so it can be reached: attempts that wait for their next turn begin at once.</summary>
    public void Heard() => _pace.Heard();

    public void Update(IReadOnlyList<string> peerUrls) => _urls.Update(peerUrls);

    /// <summary>Serves a stream that the member opened.</summary>
    /// <param name="version">Of that member.</param>
    /// <returns>True if the response may end in order.</returns>
    public Task<bool> ServeAsync(StreamKind kind, ClusterVersion version, PipeWriter output, CancellationToken gone)
    {
        _dialect = ClusterVersion.DialectOf(version);
        return (kind == StreamKind.Append ? _append : _general).ServeAsync(output, _dialect, gone);
    }

    public async Task StopAsync()
    {
        _context.Log.Info("stopping remote peer", ("remote-peer-id", _peer));
        _append.Dispose();
        _general.Dispose();
        await _stopping.CancelAsync();
        await Task.WhenAll(_pipeline.StopAsync(), _snapshots.StopAsync(), _loops);
        _status.Forget();
        _context.Log.Info("stopped remote peer", ("remote-peer-id", _peer));
    }

    private IncomingStream Incoming(StreamKind kind) =>
        new(kind, _id, _urls, _status, _pace, version => _dialect = ClusterVersion.DialectOf(version), HeardAgain, _context);

    /// <summary>A member dials its streams again and again, so one that responds and has none open cannot reach this member.</summary>
    private async Task WarnWhileUnreachedAsync(CancellationToken stopping)
    {
        var throttle = new LogThrottle(_context.Clock, TimeSpan.FromMinutes(1));
        TimeSpan limit = _context.Options.UnreachedTimeout;
        for (bool wasUnreached = false; !stopping.IsCancellationRequested;)
        {
            bool isUnreached = _status.ActiveFor is not null && !_general.IsConnected;
            if (isUnreached && wasUnreached && throttle.TryPass(out _))
            {
                _context.Log.Warn(
                    "this member cannot be reached by a peer that it reaches itself; snapshots and forwarded lease calls will not arrive",
                    ("local-member-id", _context.LocalId), ("remote-peer-id", _peer), ("local-peer-urls", _context.Member.PeerUrls),
                    ("cure", "check firewalls, --listen-peer-urls and the peer certificate for those URLs"));
            }
            wasUnreached = isUnreached;
            await Task.Delay(limit, _context.Clock, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void HeardAgain(long silentSince)
    {
        _append.BreakOlderThan(silentSince);
        _general.BreakOlderThan(silentSince);
    }

    private void Drop(Message message)
    {
        _context.Metrics.SentFailures.With(_peer).Increment();
        _context.Member.ReportUnreachable(_id);
        if (_full.TryPass(out long held))
        {
            _context.Log.Warn(
                "dropped internal Raft message since sending buffer is full (overloaded network)",
                ("message-type", message.Type.ToString()),
                ("local-member-id", _context.LocalId),
                ("remote-peer-id", _peer),
                ("remote-peer-active", _status.ActiveFor is not null),
                ("held-back", held));
        }
    }
}
