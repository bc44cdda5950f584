using Etcd.Protocol.Raft;
using Etcd.Raft;

namespace Etcd.RaftChecks.Model;

/// <summary>Something that happens to one member. The same inputs always lead a member to the same state.</summary>
internal abstract record Input
{
    public sealed record Start(Options Options) : Input;

    /// <param name="KeptRecords">How many unsynced records have reached the disk.</param>
    public sealed record Crash(int KeptRecords) : Input;

    public sealed record Receive(Message Message) : Input
    {
        public override string ToString() =>
            $"{Message.Type} from {Message.From}, term {Message.Term}, at {Message.LogTerm}/{Message.Index}, commit {Message.Commit}"
            + string.Concat(Message.Entries.Select(static entry => $", {entry.Type} {entry.Term}/{entry.Index}"))
            + (Message.Snapshot is { } snapshot ? $", snapshot {snapshot.Metadata.Term}/{snapshot.Metadata.Index}" : "")
            + (Message.Reject ? ", rejected" : "");
    }

    public sealed record TakeReady : Input;

    /// <summary>The oldest write to the log finishes.</summary>
    public sealed record Save : Input;

    /// <summary>The oldest batch of committed entries is applied.</summary>
    public sealed record Apply : Input;

    /// <summary>A read of compacted entries finishes.</summary>
    public sealed record Load : Input;

    public sealed record Tick : Input;

    public sealed record Campaign : Input;

    public sealed record ForgetLeader : Input;

    public sealed record Propose(int Number, int Entries = 1, int ExtraBytes = 0) : Input;

    /// <summary>Asks for a read index. The parameters are the cluster's at that moment, and travel in the read's context.</summary>
    public sealed record Read(ulong CommitIndex, ulong LeaderTerm) : Input;

    public sealed record Change(ConfChangeType Type, ulong MemberId) : Input;

    public sealed record ChangeJointly(ConfChangeV2 Changes) : Input
    {
        public override string ToString() => $"ChangeJointly {Changes.Transition}: {string.Join(", ", Changes.Changes)}";
    }

    public sealed record Transfer(ulong To) : Input;

    public sealed record Compact(ulong KeptEntries) : Input;

    public sealed record Unreachable(ulong MemberId) : Input;

    public sealed record SnapshotSent(ulong To, SnapshotStatus Status) : Input;
}
