using Etcd.Server.Capabilities;
using Etcd.Server.Peers;
using Etcd.Store.Membership;
using Etcd.Store.V2;

namespace Etcd.Server.V2;

/// <summary>Finds the index from which all members number the first v2 keys (docs/formats/peer.md#the-v2-index). Thread-safe.</summary>
/// <remarks>The index also counts membership changes. A member forgets those if it starts without a v2 document, or with one of Go's 3.6 or
/// later. Its keys would get other indexes than on the other members, and a compare-and-swap another result.</remarks>
internal sealed class V2StartIndex(
    V2Store store, Cluster cluster, ClusterCapabilities capabilities, PeerQuestions questions, TimeProvider clock)
{
    /// <summary>The time in which the others are not asked again. A write that fails or deletes leaves the store empty.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromMinutes(1);

    private long _nextQuestion = long.MinValue;

    private bool IsQuestionDue => clock.GetTimestamp() >= Volatile.Read(ref _nextQuestion);

    /// <returns>Null if the store has data, or if a member runs Go's etcd, which would ignore the index.</returns>
    public async ValueTask<ulong?> FindAsync(CancellationToken cancellationToken)
    {
        if (store.HasUserData || capabilities.HasGoMember)
            return null;
        PeerVersions?[] others = !IsQuestionDue ? [] : await Task.WhenAll(
            from member in cluster.Current.Members
            where capabilities.IsOurs(member.Id) == true
            select questions.VersionsAsync(member, cancellationToken));
        return others.Select(static other => other?.V2Index).Append(store.Index).Max();
    }

    /// <summary>Notes that this member has applied a write with such an index, so that its own is the highest.</summary>
    public void NoteApplied()
    {
        if (IsQuestionDue)
            Volatile.Write(ref _nextQuestion, clock.GetTimestamp() + ((long)s_pause.TotalSeconds * clock.TimestampFrequency));
    }
}
