namespace Etcd.Store.Backend;

/// <summary>What any thread may read of a <see cref="BatchingBackend"/>. Its members are documented there.</summary>
/// <remarks><see cref="Hash"/> and <see cref="OpenSnapshot"/> commit first, which changes no content.</remarks>
public sealed class ReadOnlyBackend(BatchingBackend backend)
{
    public BackendHealth Health => backend.Health;

    public long SizeBytes => Math.Max(backend.SizeBytes, backend.ReportedInUseBytes);

    public long SizeInUseBytes => backend.ReportedInUseBytes;

    public long NeededBytes => backend.NeededBytes;

    public long QuotaBytes => backend.QuotaBytes;

    public bool IsNearQuota => backend.IsNearQuota;

    public int OpenReaders => backend.OpenReaders;

    public uint Hash() => backend.Hash();

    public BackendSnapshot OpenSnapshot() => backend.OpenSnapshot();

    internal ReadOnlyMemory<byte>? Get(Bucket bucket, ReadOnlyMemory<byte> key) => backend.Get(bucket, key);
}
