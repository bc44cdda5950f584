using Etcd.Foundation;
using Etcd.Protocol.Raft;
using Etcd.Raft;

namespace Etcd.RaftChecks.Model;

/// <summary>The rules that one member can break alone. They check causes, so they need no later crash to notice a missing sync.</summary>
internal static class MemberRules
{
    /// <summary>A vote, a request for one and an acknowledgement are on disk when they are sent, unless a later term is.</summary>
    public static void CheckPromise(Message message, DiskContent disk)
    {
        bool? isSaved = message switch
        {
            { Type: MessageType.Vote } => disk.State.Vote == message.From,
            { Type: MessageType.VoteResp, Reject: false } => disk.State.Vote == message.To,
            { Type: MessageType.AppResp, Reject: false } => disk.Log.Index >= message.Index,
            _ => null,
        };
        Invariant.Holds(
            isSaved is null || disk.State.Term > message.Term || (disk.State.Term == message.Term && isSaved.Value),
            $"unsaved promise: {new Input.Receive(message)} is sent with {disk}");
    }

    /// <summary>Raft's log is the one that it hands out, and what it calls saved survives any power cut.</summary>
    public static void CheckLog(RaftNode node, LogPrefix handedOut, Disk disk)
    {
        EntryId last = node.Core.Log.LastId;
        Invariant.Holds(last == new EntryId(handedOut.Last.Term, handedOut.Index), $"other log: Raft has {last}, and writes {handedOut}");
        LogPrefix saved = handedOut.UpTo(node.SavedCommitIndex);
        Invariant.Holds(
            disk.Synced.Log.Contains(saved) && disk.Unsynced.All(content => content.Log.Contains(saved)),
            $"unsaved entry: a power cut can lose {saved}, which counts as saved");
    }

    /// <summary>Committed entries are applied in order. Only an ordinary one may be unsaved, and only with the option for that.</summary>
    public static void CheckApply(Entry entry, LogPrefix before, RaftCore raft, Disk disk)
    {
        Invariant.Holds(entry.Index == before.Index + 1, $"apply order: entry {entry.Index} follows {before}");
        LogPrefix after = before.With(entry);
        Invariant.Holds(entry.Index <= raft.Log.Committed && disk.Written.Log.Contains(after), $"uncommitted apply: {after}");
        Invariant.Holds(
            disk.Synced.Log.Contains(after) || (entry.Type == EntryType.Normal && raft.Config.AppliesUnsavedEntries),
            $"unsaved apply: {entry.Type} {after} is applied with {disk.Synced}");
    }

    /// <summary>The same entries lead every member to the same configuration.</summary>
    public static void CheckConfig(ConfState config, LogPrefix applied)
    {
        ConfState first = applied.Config ??= config;
        Invariant.Holds(config.Equals(first), $"other configuration: {RaftNames.Of(config)} at {applied}, not {RaftNames.Of(first)}");
    }

    public static byte[] ContextOf(Input.Read read) =>
        [.. BitConverter.GetBytes(read.CommitIndex), .. BitConverter.GetBytes(read.LeaderTerm)];

    /// <summary>A read index covers all commits before the read, and does not come from a leader that was replaced before it.</summary>
    public static void CheckRead(ReadState response, ulong term)
    {
        ReadOnlySpan<byte> context = response.Context.Span;
        var read = new Input.Read(BitConverter.ToUInt64(context), BitConverter.ToUInt64(context[sizeof(ulong)..]));
        Invariant.Holds(
            response.Index >= read.CommitIndex && term >= read.LeaderTerm, $"stale read: index {response.Index} in term {term} for {read}");
    }
}
