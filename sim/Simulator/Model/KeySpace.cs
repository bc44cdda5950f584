using System.Collections.Immutable;
using Etcd.Protocol.Kv;

namespace Etcd.Simulation.Model;

/// <summary>Keys and leases at one moment. The model follows docs/formats/api.md, and shares no code with the store.</summary>
/// <param name="Past">All keys of each revision, in their order, from <see cref="Oldest"/> on.</param>
/// <param name="Leases">The granted seconds, by id.</param>
/// <param name="Events">What the last revision has changed.</param>
internal sealed record KeySpace(
    ImmutableList<KeyValue[]> Past, long Compacted, ImmutableSortedDictionary<long, long> Leases, IReadOnlyList<Event> Events)
{
    public static KeySpace Empty { get; } = new([[], []], Compacted: -1, ImmutableSortedDictionary<long, long>.Empty, []);

    /// <summary>Zero, unless the cluster was rebuilt. A restore raises the revision by a billion.</summary>
    public long Oldest { get; init; }

    public long Revision => Oldest + Past.Count - 1;

    public KeyValue[] Keys => Past[^1];

    /// <returns>Null for a revision that the model does not have.</returns>
    public KeyValue[]? At(long revision) => revision >= Oldest && revision <= Revision ? Past[(int)(revision - Oldest)] : null;
}
