using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Joining;
using Etcd.Server.Loop;
using Etcd.Server.Membership;
using Etcd.Server.Snapshots;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Wal.Snapshots;

namespace Etcd.Server.Peers;

/// <summary>What the network sees of this member: checks what arrives and hands it to the loop.</summary>
internal sealed class PeerFront(
    ulong memberId, ulong clusterId, MemberOptions options, Cluster cluster, RaftView view, LoopInbox inbox, EmptyLogGuard guard,
    LogLimits limits, AppendTraffic traffic, SnapshotSender snapshots, SnapshotDirectory directory, Retirement retirement,
    IFileSystem files, Logger log) : IPeerMember
{
    private const int CopyBytes = 128 * 1024;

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

    public async Task<long> SaveSnapshotDatabaseAsync(ulong index, Stream database, CancellationToken cancellationToken)
    {
        using IncomingDatabase incoming = directory.ReceiveDatabase();
        byte[] buffer = new byte[CopyBytes];
        int read;
        while ((read = await database.ReadAsync(buffer, cancellationToken)) > 0)
            incoming.Write(buffer.AsSpan(0, read));
        // The key's source and the sync may take many seconds, and the pool's few threads carry the messages of busy peers.
        if (options.Executor.HasThreads)
            await Task.Factory.StartNew(Complete, cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        else
            Complete();
        return incoming.Length;

        void Complete()
        {
            OpenKey(incoming.TemporaryPath, cancellationToken);
            incoming.Complete(index);
        }
    }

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

    // Before raft hears of the snapshot: from then on the member has given up its own state.
    private void OpenKey(string database, CancellationToken cancellationToken)
    {
        try
        {
            if (DatabasePeek.ReadKeyHeader(files, database) is { } header)
                options.Keys.Open(header, "the leader's snapshot", cancellationToken);
        }
        catch (KeyException failure)
        {
            log.Error("rejected the leader's snapshot", LogField.Error(failure), ("fix", failure.Fix));
            throw new IOException(failure.Message, failure);
        }
    }
}
