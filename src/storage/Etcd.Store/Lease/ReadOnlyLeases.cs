using Etcd.Store.Auth;

namespace Etcd.Store.Lease;

/// <summary>What any thread may read of a <see cref="Lessor"/>. Its members are documented there.</summary>
public sealed class ReadOnlyLeases(Lessor lessor)
{
    public int Count => lessor.Count;

    public bool IsPrimary => lessor.IsPrimary;

    public LeaseCounts Counts => lessor.Counts;

    public long[] List() => lessor.List();

    public List<LeaseCheckpoint> ListCheckpoints() => lessor.ListCheckpoints();

    public IReadOnlyList<ReadOnlyMemory<byte>>? KeysOf(long leaseId) => lessor.KeysOf(leaseId);

    public long KeyBytesOf(long leaseId) => lessor.KeyBytesOf(leaseId);

    internal byte[]? FirstKeyOutside(long leaseId, KeyRanges ranges) => lessor.FirstKeyOutside(leaseId, ranges);
}
