using Etcd.Protocol.Raft;
using Etcd.RaftChecks.Model;

namespace Etcd.Raft.Tests.Simulation;

/// <summary>A bug planted around the core, of the kind that its rules exist to prevent. The core itself stays as it is.</summary>
public enum Mutation
{
    /// <summary>The vote does not survive a restart (thesis §3.8).</summary>
    VoteIsNotSaved,

    /// <summary>Acknowledged entries do not survive a restart.</summary>
    EntriesAreNotSaved,

    /// <summary>A follower acknowledges one entry more than it has.</summary>
    AcknowledgesTooMuch,

    /// <summary>Voters do not compare logs (paper §5.4.1).</summary>
    VotesForOutdatedLog,

    /// <summary>Followers do not check the entry before an append (paper §5.3).</summary>
    AppendsWithoutCheck,

    /// <summary>Heartbeats carry the commit index as it is, not what the follower is known to hold.</summary>
    HeartbeatCommitsUnmatched,

    /// <summary>A leader commits entries of earlier terms by counting (paper §5.4.2, figure 8).</summary>
    CommitsOldTermsByCounting,

    /// <summary>One answer to a heartbeat confirms reads for a whole quorum (thesis §6.4).</summary>
    ReadsNeedNoQuorum,

    /// <summary>A candidate takes every answer for a yes.</summary>
    RejectedVotesCount,

    /// <summary>A leader counts an acknowledgement from an earlier term, whose entries may have been replaced.</summary>
    CountsEarlierAcknowledgements,

    /// <summary>A follower limits the leader's commit index by its own last entry (paper, figure 2).</summary>
    CommitsUnconfirmedEntries,
}

/// <summary>Where mutations take effect.</summary>
internal static class Mutations
{
    public static Execution Plant(Mutation mutation) => (member, input) =>
    {
        if (input is Input.Receive received && member.Node is { } node)
            input = new Input.Receive(Misread(mutation, received.Message, node.Core));
        if (input is Input.Crash && mutation is Mutation.VoteIsNotSaved or Mutation.EntriesAreNotSaved)
            (member.Disk.Synced, input) = (Forget(mutation, member), new Input.Crash(KeptRecords: 0));
        member.Execute(input);
        if (member.Node is not null)
            AfterStep(mutation, member.Node.Core, input);
    };

    private static Message Misread(Mutation mutation, Message message, RaftCore raft) => (mutation, message.Type) switch
    {
        (Mutation.AcknowledgesTooMuch, MessageType.AppResp) when !message.Reject && message.Index < raft.Log.LastIndex =>
            message with { Index = message.Index + 1 },
        (Mutation.VotesForOutdatedLog, MessageType.Vote or MessageType.PreVote) => message with { LogTerm = message.Term },
        (Mutation.AppendsWithoutCheck, MessageType.App) when message.Index <= raft.Log.LastIndex =>
            message with { LogTerm = raft.Log.TermOrZero(message.Index) },
        (Mutation.HeartbeatCommitsUnmatched, MessageType.Heartbeat) => message with { Commit = raft.Log.LastIndex },
        (Mutation.RejectedVotesCount, MessageType.VoteResp) => message with { Reject = false },
        (Mutation.CountsEarlierAcknowledgements, MessageType.AppResp) => message with { Term = Math.Max(message.Term, raft.Term) },
        _ => message,
    };

    private static DiskContent Forget(Mutation mutation, Member member)
    {
        DiskContent saved = member.Disk.Synced;
        return mutation == Mutation.VoteIsNotSaved
            ? saved with { State = saved.State with { Vote = RaftIds.None } }
            : saved with { Log = saved.Log.UpTo(Math.Min(saved.Log.Index, Math.Max(saved.State.Commit, member.Storage.Applied.Index))) };
    }

    private static void AfterStep(Mutation mutation, RaftCore raft, Input input)
    {
        if (mutation == Mutation.CommitsOldTermsByCounting && raft.Role == RaftRole.Leader)
            raft.Log.CommitTo(raft.Tracker.Committed);
        if (mutation == Mutation.ReadsNeedNoQuorum && raft.Role == RaftRole.Leader)
        {
            foreach (ulong voter in raft.Tracker.Config.Voters.Ids.Span)
                raft.Reads.Acknowledge(voter, raft.Reads.HeartbeatContext().Span);
        }
        if (mutation == Mutation.CommitsUnconfirmedEntries && input is Input.Receive { Message: { Type: MessageType.App } append }
            && append.Term == raft.Term && raft.Log.Matches(new EntryId(append.LogTerm, append.Index)))
        {
            raft.Log.CommitTo(Math.Min(append.Commit, raft.Log.LastIndex));
        }
    }
}
