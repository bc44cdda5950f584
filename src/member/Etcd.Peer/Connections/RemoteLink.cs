using Etcd.Protocol.Raft;

namespace Etcd.Peer.Connections;

/// <summary>A member that the log has not confirmed yet: messages to it are posted, one by one (docs/formats/peer.md#remotes).</summary>
internal sealed class RemoteLink
{
    private readonly NetworkContext _context;
    private readonly ulong _id;
    private readonly PeerStatus _status;
    private readonly RetryPace _pace;
    private readonly Pipeline _pipeline;
    private readonly LogThrottle _full;

    public RemoteLink(ulong id, IReadOnlyList<string> peerUrls, NetworkContext context)
    {
        (_id, _context, Urls) = (id, context, peerUrls);
        _status = new PeerStatus(id, context);
        _pace = new RetryPace(context.Options.RedialInterval, context.Clock);
        // Its version is unknown; every version reads the oldest form.
        _pipeline = new Pipeline(id, new UrlPicker(peerUrls), _status, _pace, static () => WireDialect.Gogo, context);
        _full = new LogThrottle(context.Clock, PeerLink.FullLogPeriod);
    }

    public IReadOnlyList<string> Urls { get; }

    public TimeSpan? ActiveFor => _status.ActiveFor;

    /// <inheritdoc cref="PeerLink.Heard"/>
    public void Heard() => _pace.Heard();

    public void Send(Message message)
    {
        if (_pipeline.TrySend(message) == QueueOutcome.Queued)
            return;
        _context.Metrics.SentFailures.With(NetworkContext.Hex(_id)).Increment();
        _context.Member.ReportUnreachable(_id);
        if (_full.TryPass(out long held))
        {
            _context.Log.Warn(
                "dropped Raft message since sending buffer is full (overloaded network)",
                ("message-type", message.Type.ToString()), ("local-member-id", _context.LocalId), ("remote-peer-id", NetworkContext.Hex(_id)), ("held-back", held));
        }
    }

    public async Task StopAsync()
    {
        await _pipeline.StopAsync();
        _status.Forget();
    }
}
