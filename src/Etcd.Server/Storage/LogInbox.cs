using Etcd.Foundation.Threading;
using Etcd.Protocol.Raft;

namespace Etcd.Server.Storage;

/// <summary>What waits for <see cref="LogWriter"/>.</summary>
internal sealed class LogInbox(IOwnerLoop loop)
{
    /// <summary>StorageAppend messages of raft: entries and hard state that are to be made durable.</summary>
    public BatchQueue<Message> Appends { get; } = new(() => loop.WakeOrCarry(isBrief: false));

    /// <summary>StorageAppend messages that only move the commit index. They go with the next write, and come before all of
    /// <see cref="Appends"/>.</summary>
    public BatchQueue<Message> Commits { get; } = new(static () => { });

    /// <summary>Snapshots whose files are durable and now need their record.</summary>
    public BatchQueue<SnapshotRecord> Snapshots { get; } = new(loop.Wake);
}
