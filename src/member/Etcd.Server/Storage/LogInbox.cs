using Etcd.Foundation.Threading;
using Etcd.Protocol.Raft;
using Etcd.Server.Workers;

namespace Etcd.Server.Storage;

/// <summary>The queues of work for <see cref="LogWriter"/>.</summary>
internal sealed class LogInbox(IOwnerLoop loop)
{
    /// <summary>The number of ticks without a message after which the log counts as idle. The first tick may come immediately.</summary>
    private const int QuietTicks = 2;

    private long _ticksSinceMessage = QuietTicks;
    private bool _isSyncWanted;

    /// <summary>An empty message for <see cref="Appends"/> that makes the writer sync the commit index. The writer reports it back to the
    /// raft loop in order with the other appends.</summary>
    public static Message SyncMarker { get; } = new() { Type = MessageType.StorageAppend };

    /// <summary>StorageAppend messages of raft: entries and hard state that are to be made durable.</summary>
    public BatchQueue<Message> Appends { get; } = new(() => loop.WakeOrCarry(isBrief: false));

    /// <summary>StorageAppend messages that only advance the commit index. They do not wake the writer: it saves them with its next write,
    /// before the messages in <see cref="Appends"/>.</summary>
    public BatchQueue<Message> Commits { get; } = new(static () => { });

    /// <summary>Snapshots whose files are durable and that still need a record in the write-ahead log.</summary>
    public BatchQueue<SnapshotRecord> Snapshots { get; } = new(loop.Wake);

    /// <summary>The committed entries up to this index are on disk. Raft's loop sets it, so it may lag.</summary>
    public ulong SavedCommitIndex { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Waits until <see cref="SavedCommitIndex"/> has reached that index.</summary>
    /// <returns>False if the time ran out first.</returns>
    public async ValueTask<bool> WaitUntilSavedAsync(ulong index, TimeSpan timeout, TimeProvider clock, CancellationToken cancellationToken)
    {
        for (long began = clock.GetTimestamp(); SavedCommitIndex < index; await clock.PauseAsync(began, cancellationToken))
        {
            if (clock.GetElapsedTime(began) > timeout)
                return false;
        }
        return true;
    }

    /// <summary>Notes that raft has sent a StorageAppend message. Raft's loop only.</summary>
    public void NoteMessage() => _ticksSinceMessage = 0;

    /// <summary>Requests a sync of the last commit index once the log is idle. The database would record that index only seconds later, and
    /// after a crash a member without a quorum serves only what the log or the database shows as committed. Only the raft loop calls
    /// it.</summary>
    public void Tick()
    {
        if (++_ticksSinceMessage != QuietTicks)
            return;
        Volatile.Write(ref _isSyncWanted, true);
        loop.Wake();
    }

    /// <summary>Whether <see cref="Tick"/> has asked for a sync since the last call.</summary>
    public bool TakeSyncRequest() => Interlocked.Exchange(ref _isSyncWanted, false);
}
