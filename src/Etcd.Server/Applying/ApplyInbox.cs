using Etcd.Foundation.Threading;
using Etcd.Protocol.Raft;

namespace Etcd.Server.Applying;

/// <summary>What waits for <see cref="ApplyLoop"/>.</summary>
internal sealed class ApplyInbox(IOwnerLoop loop)
{
    /// <summary>StorageApply messages of raft, and StorageAppend messages with a saved snapshot, which is to be installed.</summary>
    public BatchQueue<Message> Committed { get; } = new(() => loop.WakeOrCarry(isBrief: false));

    /// <summary>Work that must not overlap with applying, such as taking a snapshot.</summary>
    public BatchQueue<Action> Commands { get; } = new(loop.Wake);

    /// <summary>Asks for a step without work, at whose end a delayed snapshot is considered again.</summary>
    public void Wake() => loop.Wake();
}
