using System.Collections.Immutable;
using Etcd.Protocol.Kv;

namespace Etcd.Simulation.Model;

/// <summary>Keys and leases at one moment. The model follows docs/formats/api.md, and shares no code with the store.</summary>
/// <param name="Past">All keys of each revision, in their order, from revision 0 on.</param>
/// <param name="Leases">The granted seconds, by id.</param>
/// <param name="Events">What the last revision has changed.</param>
internal sealed record KeySpace(
    ImmutableList<KeyValue[]> Past, long Compacted, ImmutableSortedDictionary<long, long> Leases, IReadOnlyList<Event> Events)
{
    public static KeySpace Empty { get; } = new([[], []], Compacted: -1, ImmutableSortedDictionary<long, long>.Empty, []);

    public long Revision => Past.Count - 1;

    public KeyValue[] Keys => Past[^1];
}
