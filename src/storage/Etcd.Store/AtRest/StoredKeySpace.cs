using Etcd.Bolt;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Space;
using Etcd.Store.Backend;
using Etcd.Store.Lease;
using Etcd.Store.Mvcc;
using Etcd.Store.Mvcc.Index;

namespace Etcd.Store.AtRest;

/// <summary>The key space in a database file that no server has open. Nothing is written: a compaction that is due stays due.</summary>
public sealed class StoredKeySpace
{
    private readonly ReadView _view;

    private StoredKeySpace(in ReadView view) => _view = view;

    /// <summary>Keys that exist.</summary>
    public long KeyCount => _view.Index.CountLiveTotal();

    /// <summary>Builds the key index, as a server does when it starts.</summary>
    /// <param name="transaction">Must stay open for as long as this is used.</param>
    /// <exception cref="Foundation.CorruptException">A record is damaged.</exception>
    /// <exception cref="Protocol.Wire.WireFormatException">A record is not a key-value pair.</exception>
    public static StoredKeySpace Read(BoltReadTransaction transaction, DatabaseFormat format)
    {
        var records = new BackendView(new CommittedPages(transaction, format), []);
        BoltBucket meta = transaction.Bucket(BucketNames.Of(Bucket.Meta));
        long compacted = Math.Max(RevisionIn(meta, MetaRecords.ScheduledCompaction), RevisionIn(meta, MetaRecords.FinishedCompaction));
        var index = new KeyIndex();
        long current = new StoreLoader(index, records, NoLeases.Instance).Load(compacted);
        index.Publish(current, compacted);
        return new StoredKeySpace(new ReadView(index.Current.View, records, current, compacted));
    }

    /// <summary>What Maintenance.HashKV answers on these data.</summary>
    /// <param name="revision">0 for the newest.</param>
    /// <param name="hash">Default if refused.</param>
    public EtcdError? Hash(long revision, out KeyValueHash hash)
    {
        hash = default;
        if (revision > 0 && revision < _view.CompactedRevision)
            return EtcdError.Compacted;
        if (revision > _view.CurrentRevision)
            return EtcdError.FutureRevision;
        hash = StoreReader.Hash(_view, revision == 0 ? _view.CurrentRevision : revision);
        return null;
    }

    /// <summary>Measures the keys with a prefix, as a member with these data would for root.</summary>
    public UsageResponse Usage(UsageRequest request, CancellationToken cancellationToken) =>
        UsageScan.Run(_view.Index, _view.CurrentRevision, request, ranges: null, cancellationToken);

    private static long RevisionIn(BoltBucket meta, byte[] name) =>
        meta.TryGet(name, out ReadOnlySpan<byte> value) ? RevisionKey.Parse(value, out _).Main : -1;

    private sealed class NoLeases : ILeaseKeys
    {
        public static readonly NoLeases Instance = new();

        public bool Exists(long leaseId) => false;

        public void Attach(long leaseId, ReadOnlyMemory<byte> key)
        {
        }

        public void Detach(ReadOnlySpan<byte> key)
        {
        }
    }
}
