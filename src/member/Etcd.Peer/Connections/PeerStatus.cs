using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Peer.Dialling;

namespace Etcd.Peer.Connections;

/// <summary>Whether a member answers, judged by all that is sent to it and read from it. Thread-safe.</summary>
internal sealed class PeerStatus(ulong peerId, NetworkContext context)
{
    private readonly Lock _lock = new();
    private readonly string _peer = NetworkContext.Hex(peerId);
    private long? _activeSince;
    private long _confirmedAt;

    /// <summary>Null while it does not answer.</summary>
    public TimeSpan? ActiveFor
    {
        get
        {
            lock (_lock)
                return _activeSince is { } since ? context.Clock.GetElapsedTime(since) : null;
        }
    }

    public void Activate()
    {
        lock (_lock)
        {
            _confirmedAt = context.Clock.GetTimestamp();
            if (_activeSince is not null)
                return;
            _activeSince = _confirmedAt;
            Active.Increment();
        }
        context.Log.Info("peer became active", ("peer-id", _peer));
    }

    /// <param name="action">What failed.</param>
    /// <param name="on">On which connection.</param>
    public void Deactivate(string action, string on, Exception problem) => Deactivate(action, on, PeerFailure.Describe(problem), PeerFailure.Fix(problem));

    /// <inheritdoc cref="Deactivate(string, string, Exception)"/>
    public void Deactivate(string action, string on, string reason) => Deactivate(action, on, reason, fix: null);

    /// <summary>Reports a failed post, unless the member has connected since it began. Its new streams would not report it as active a
    /// second time.</summary>
    public void PostFailed(long began, Exception problem) =>
        Deactivate("write", "pipeline", PeerFailure.Describe(problem), PeerFailure.Fix(problem), began);

    private void Deactivate(string action, string on, string reason, string? fix, long began = long.MaxValue)
    {
        lock (_lock)
        {
            if (_activeSince is null || _confirmedAt > began)
                return;
            _activeSince = null;
            Active.Decrement();
        }
        context.Metrics.DisconnectedPeers.With(context.LocalId, _peer).Increment();
        List<LogField> fields = [("peer-id", _peer), ("error", $"failed to {action} {_peer} on {on} ({reason})")];
        if (fix is not null)
            fields.Add(("cure", fix));
        context.Log.Warn("peer became inactive (message send to peer failed)", [.. fields]);
    }

    /// <summary>The member was removed.</summary>
    public void Forget()
    {
        lock (_lock)
            _activeSince = null;
        context.Metrics.ActivePeers.Remove(context.LocalId, _peer);
    }

    private Gauge Active => context.Metrics.ActivePeers.With(context.LocalId, _peer);
}
