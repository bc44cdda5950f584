using System.Runtime.InteropServices;
using Etcd.RaftChecks.Model;

namespace Etcd.RaftChecks.Exploring;

/// <summary>One state of a cluster. Two are equal whatever the way to them.</summary>
/// <param name="Network">The numbers of the messages under way, in ascending order.</param>
/// <param name="UsedEvents">One bit for each event of the bounds.</param>
internal sealed record ClusterState(MemberState[] Members, int[] Network, History History, int UsedEvents)
{
    /// <summary>The state before this one on a shortest way; null at the start.</summary>
    public ClusterState? Previous { get; init; }

    public Step LastStep { get; init; }

    public bool Equals(ClusterState? other) =>
        other is not null && UsedEvents == other.UsedEvents && History == other.History
        && Members.AsSpan().SequenceEqual(other.Members) && Network.AsSpan().SequenceEqual(other.Network);

    public override int GetHashCode()
    {
        var hash = new HashCode();
        foreach (MemberState member in Members)
            hash.Add(member);
        hash.AddBytes(MemoryMarshal.AsBytes(Network.AsSpan()));
        hash.Add(UsedEvents);
        return hash.ToHashCode();
    }

    public IEnumerable<string> Trace() => Previous is null
        ? []
        : Previous.Trace().Append($"{LastStep.MemberId}: {LastStep.Input} -> {Members[LastStep.MemberId - 1].View}");
}
