using Etcd.Protocol.Errors;
using Etcd.Protocol.Space;
using Etcd.Store.Apply;
using Etcd.Store.Mvcc.Changes;
using Etcd.Store.Watch;

namespace Etcd.Store.Mvcc;

/// <summary>What any thread may do with an <see cref="MvccStore"/>: read and watch. Its members are documented there.</summary>
public sealed class ReadOnlyKv(MvccStore store)
{
    public long CurrentRevision => store.CurrentRevision;

    public long CompactedRevision => store.CompactedRevision;

    public long KeyCount => store.KeyCount;

    public bool HasCompactionWork => store.HasCompactionWork;

    public StoreCounts Counts => store.Counts;

    public long MaxKeyListBytes => store.MaxKeyListBytes;

    public WatchHub Watches => store.Watches;

    public EtcdError? Range(ReadOnlySpan<byte> rangeRequest, out RangeReply? reply) => store.Range(rangeRequest, out reply);

    public RangeStream OpenRangeStream(ReadOnlyMemory<byte> rangeRequest, int maxRequestBytes) =>
        store.OpenRangeStream(rangeRequest, maxRequestBytes);

    public ApplyResult ReadOnlyTxn(ReadOnlySpan<byte> txnRequest) => store.ReadOnlyTxn(txnRequest);

    public long CountKeys(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd, bool withDeleted = false) =>
        store.CountKeys(key, rangeEnd, withDeleted);

    public long DeletionBytes(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd, long enough) =>
        store.DeletionBytes(key, rangeEnd, enough);

    public KeySizes SizeOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) => store.SizeOf(key, rangeEnd);

    public UsageResponse Usage(
        UsageRequest request, IReadOnlyList<(byte[] Key, byte[] RangeEnd)>? ranges, CancellationToken cancellationToken) =>
        store.Usage(request, ranges, cancellationToken);

    /// <inheritdoc cref="ChangeScan"/>
    public ChangePage FindChanges(ChangeQuery query, CancellationToken cancellationToken) =>
        ChangeScan.Find(store, query, cancellationToken);

    public EtcdError? HashKv(long revision, out KeyValueHash hash, CancellationToken cancellationToken = default) =>
        store.HashKv(revision, out hash, cancellationToken);
}
