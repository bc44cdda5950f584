using Etcd.Foundation.Logging;
using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Joining;
using Etcd.Server.Loop;
using Etcd.Server.Membership;
using Etcd.Server.Snapshots;
using Etcd.Store.Membership;

namespace Etcd.Server.Peers;

/// <summary>What the network sees of this member: checks what arrives and hands it to the loop.</summary>
internal sealed class PeerFront(
    ulong memberId, ulong clusterId, MemberOptions options, Cluster cluster, RaftView view, LoopInbox inbox, EmptyLogGuard guard,
    LogLimits limits, AppendTraffic traffic, SnapshotSender snapshots, SnapshotReceiver receiver, Retirement retirement, Logger log)
    : IPeerMember
{
    private volatile bool _stopped;

    public ulong MemberId => memberId;

    public ulong ClusterId => clusterId;

    public IReadOnlyList<string> PeerUrls => cluster.Current.Find(memberId)?.PeerUrls ?? options.PeerUrls;

    public long MaxQueueBytes => limits.UnappliedBytes;

    public bool IsRemoved(ulong id) => cluster.Current.IsRemoved(id);

    public bool IsOutdated(Message message) => message.Type == MessageType.Prop && message.ForwardingTerm() < view.Term;

    public MessageRefusal? Receive(Message message)
    {
        if (_stopped)
            return MessageRefusal.Stopped;
        if (!message.Type.MayTravel() || message.From is RaftIds.None or RaftIds.AppendThread or RaftIds.ApplyThread || message.From == memberId)
            return MessageRefusal.Illegal;
        if (message.To != memberId)
            return MessageRefusal.NotForMe;
        if (IsRemoved(message.From))
        {
            log.Warn("rejected Raft message from removed member", LogField.Hex("local-member-id", memberId), LogField.Hex("removed-member-id", message.From));
            return MessageRefusal.SenderRemoved;
        }
        traffic.CountReceived(message);
        guard.Receive(message);
        return null;
    }

    public Task<long> SaveSnapshotDatabaseAsync(ulong index, Stream database, CancellationToken cancellationToken) =>
        receiver.SaveAsync(index, database, cancellationToken);

    public Task<SnapshotPart?> SaveSnapshotPartAsync(ReadOnlyMemory<byte> part, CancellationToken cancellationToken) =>
        receiver.SavePartAsync(part, cancellationToken);

    public bool HasSnapshotDatabase(ulong index) => receiver.HasDatabase(index);

    public void ReportUnreachable(ulong id)
    {
        traffic.CountUnreachable(id);
        inbox.Tell(new LoopEvent.PeerUnreachable(id));
    }

    public void ReportEnded(ulong id)
    {
        if (options.PreVote && options.ElectsWhenLeaderExits)
            inbox.Tell(new LoopEvent.PeerEnded(id));
    }

    public void ReportSnapshot(ulong id, bool succeeded) => snapshots.Ended(id, succeeded);

    public void RemovedFromCluster(string saidBy) => retirement.Begin(saidBy);

    /// <summary>From here on every message is refused.</summary>
    public void Stop() => _stopped = true;
}
