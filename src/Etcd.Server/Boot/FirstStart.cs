using Etcd.Protocol.Raft;
using Etcd.Raft;

namespace Etcd.Server.Boot;

/// <summary>Tells a member that has begun its life from one whose first start got nowhere.</summary>
internal static class FirstStart
{
    /// <summary>Term of the entries that a new or restored member writes for itself. Every leader has a later one.</summary>
    public const ulong BootstrapTerm = 1;

    /// <summary>Whether a member has neither an entry nor a term from any other: it is new, restored, or has lost its disk.</summary>
    public static bool HadNoLeader(BootedMember booted)
    {
        HardState state = booted.Storage.InitialState().HardState;
        // Without pre-votes, its own campaigns raise the term.
        return booted.Storage.Term(booted.Storage.LastIndex, out ulong lastTerm) is null && lastTerm <= BootstrapTerm
            && (state.Term <= BootstrapTerm || state.Vote == booted.MemberId);
    }

    /// <summary>Whether a log holds nothing but what its first start wrote for itself: no vote was given, no entry was taken from or sent to
    /// anybody, so that no other member relies on it.</summary>
    public static bool MetNobody(BootedMember restarted)
    {
        if (restarted.Start.Index > 0 || restarted.Rooms.Backend.ConsistentIndex > restarted.Storage.LastIndex)
            return false;
        HardState state = restarted.Storage.InitialState().HardState;
        if (restarted.Storage.LastIndex == 0)
            return state.IsEmpty;
        if (state is not { Vote: RaftIds.None, Term: <= 1 } || restarted.Storage.Entries(1, restarted.Storage.LastIndex + 1, ulong.MaxValue, out ReadOnlyMemory<Entry> entries) is not null)
            return false;
        foreach (Entry entry in entries.Span)
        {
            if (entry is not { Term: 1, Type: EntryType.ConfChange })
                return false;
        }
        return true;
    }
}
