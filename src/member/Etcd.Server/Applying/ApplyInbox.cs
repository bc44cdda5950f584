using Etcd.Foundation.Threading;
using Etcd.Protocol.Raft;

namespace Etcd.Server.Applying;

/// <summary>The queues of work for <see cref="ApplyLoop"/>.</summary>
internal sealed class ApplyInbox(IOwnerLoop loop)
{
    /// <summary>StorageApply messages of raft, and StorageAppend messages with a saved snapshot, which is to be installed.</summary>
    public BatchQueue<Message> Committed { get; } = new(() => loop.WakeOrCarry(isBrief: false));

    /// <summary>Work that must not overlap with applying, such as taking a snapshot.</summary>
    public BatchQueue<Action> Commands { get; } = new(loop.Wake);

    /// <summary>Makes the loop run a step even without queued work, so that it reconsiders a delayed snapshot.</summary>
    public void Wake() => loop.Wake();
}
