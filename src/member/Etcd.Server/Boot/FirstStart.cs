using Etcd.Protocol.Raft;
using Etcd.Raft;

namespace Etcd.Server.Boot;

/// <summary>Tells a member that has begun its life from one whose first start got nowhere.</summary>
internal static class FirstStart
{
    /// <summary>Term of the entries that a new or restored member writes for itself. Every leader has a later one.</summary>
    public const ulong BootstrapTerm = 1;

    /// <inheritdoc cref="BootedMember.HadNoLeader"/>
    public static bool HadNoLeader(MemoryStorage storage, ulong memberId)
    {
        HardState state = storage.InitialState().HardState;
        // Without pre-votes, its own campaigns raise the term.
        return storage.Term(storage.LastIndex, out ulong lastTerm) is null && lastTerm <= BootstrapTerm
            && (state.Term <= BootstrapTerm || state.Vote == memberId);
    }

    /// <summary>The first start reached nobody, and it either saved no hard state or had other settings. Nobody relies on this member
    /// then, so it may become another. Unless its first entries are committed, it would wait for a leader for ever.</summary>
    public static bool MustBeRepeated(BootedMember restarted, MemberOptions options) =>
        !options.JoinExisting && MetNobody(restarted) && (restarted.Storage.InitialState().HardState.IsEmpty
            || (options.ClusterDiscovery is null && NewMember.Identify(options) is { } wanted && !wanted.IsSameAs(restarted)));

    /// <summary>A pod then begins again under a new id, so a vote that it has given does not matter. It may have been removed meanwhile,
    /// and would know nobody to learn that from.</summary>
    public static bool HoldsNothing(BootedMember restarted) =>
        MetNobody(restarted) || (restarted.Storage.LastIndex == 0 && restarted.Rooms.Backend.ConsistentIndex == 0);

    /// <summary>Whether a log holds nothing but what its first start wrote for itself: no vote was given, no entry was taken from or sent to
    /// anybody, so that no other member relies on it.</summary>
    private static bool MetNobody(BootedMember restarted)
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
