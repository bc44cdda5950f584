using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Leading;
using Etcd.Server.Proposals;

namespace Etcd.Server.Loop;

/// <summary>What the member loop is told by others, beside proposals.</summary>
internal abstract record LoopEvent
{
    /// <summary>One heartbeat interval passed.</summary>
    public sealed record Tick : LoopEvent
    {
        public static Tick Instance { get; } = new();
    }

    /// <summary>A sole voter need not wait for an election timeout, for nobody else could win: it leads as soon as the rules allow.
    /// Ignored if there are other voters.</summary>
    public sealed record Campaign : LoopEvent;

    /// <summary>A message of another member.</summary>
    public sealed record Received(Message Message) : LoopEvent;

    /// <summary>The log writer made this StorageAppend message durable.</summary>
    public sealed record Appended(Message Message) : LoopEvent;

    /// <summary>The apply loop applied this StorageApply message.</summary>
    public sealed record Applied(Message Message) : LoopEvent;

    /// <summary>The member list after a membership entry; sent before the <see cref="Applied"/> of its entry.</summary>
    public sealed record ConfChanged(ulong Index, ConfState Members) : LoopEvent;

    /// <summary>Another member's process has ended.</summary>
    public sealed record PeerEnded(ulong MemberId) : LoopEvent;

    /// <summary>A client asks for a membership change, and waits under its id.</summary>
    /// <param name="OnlyInTerm">As for <see cref="ProposeAsLeader"/>; null if any leader may take it.</param>
    public sealed record ProposeConfChange(ConfChange Change, ulong? OnlyInTerm, OwnChange? Own = null) : LoopEvent;

    /// <summary>Readers gathered in the read barrier.</summary>
    public sealed record ReadersWait : LoopEvent
    {
        public static ReadersWait Instance { get; } = new();
    }

    /// <summary>The empty entry of a leader of this term is applied.</summary>
    public sealed record LeaderEntryApplied(ulong Term) : LoopEvent;

    /// <summary>A snapshot on disk covers the log up to its index.</summary>
    public sealed record SnapshotSaved(SnapshotMetadata Position) : LoopEvent;

    /// <summary>Hand leadership to another member.</summary>
    public sealed record TransferLeader(ulong Target, bool IsByOperator = false) : LoopEvent;

    /// <summary>A request that only makes sense while this member leads in that term; rejected otherwise. Its id is 0 if nobody
    /// waits for it.</summary>
    public sealed record ProposeAsLeader(Proposal Proposal, ulong Term) : LoopEvent;

    /// <summary>Answers the client of a membership change; sent after the <see cref="Applied"/> of its entry, so that the next
    /// change finds raft done with this one.</summary>
    public sealed record AnswerConfChange(PendingRequest Request) : LoopEvent;

    /// <summary>A message to another member was lost.</summary>
    public sealed record PeerUnreachable(ulong MemberId) : LoopEvent;

    /// <summary>A snapshot arrived at another member, or did not.</summary>
    /// <param name="Index">Of the state that arrived; null if none did.</param>
    public sealed record SnapshotSent(ulong MemberId, ulong? Index) : LoopEvent;

    /// <summary>Old entries for another member were read from the log's segments; none if that failed.</summary>
    public sealed record EntriesRead(ulong MemberId, Entry[] Entries) : LoopEvent;

    /// <summary>Lets that many heartbeat intervals of the first election timeout pass at once.</summary>
    public sealed record SkipTicks(int Count) : LoopEvent;

    /// <summary>Asks for all of raft's state.</summary>
    public sealed record AskStatus(TaskCompletionSource<RaftStatus> Answer) : LoopEvent;
}
