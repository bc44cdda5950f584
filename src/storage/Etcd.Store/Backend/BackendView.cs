using Etcd.Bolt;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;

namespace Etcd.Store.Backend;

/// <summary>Everything the backend holds at one moment: the pages of the last commit and the batches after it.</summary>
/// <remarks>Pin it while reading; spans that it hands out are valid until <see cref="Unpin"/>. The last batch may still grow, which
/// readers do not notice: they ask for revisions that they know of.</remarks>
internal sealed class BackendView
{
    private readonly CommittedPages _pages;
    private PinCount _pins = new();

    public BackendView(CommittedPages pages, PendingBatch[] batches)
    {
        pages.AddReference();
        _pages = pages;
        Batches = batches;
        foreach (PendingBatch batch in batches)
            batch.Lasting.AddReference();
    }

    public CommittedPages Pages => _pages;

    /// <summary>Batches that are not in the pages, oldest first.</summary>
    public PendingBatch[] Batches { get; }

    /// <summary>Records in quarantine are handed out as they are, where any other view throws. For one thread.</summary>
    public bool IsLenient { get; private init; }

    /// <summary>A lenient view has handed out a record in quarantine.</summary>
    public bool HasReadDamage { get; private set; }

    /// <summary>Trades this pinned view for one that <see cref="IsLenient"/>, for a reader that cannot stop half-way.</summary>
    public BackendView ToLenient()
    {
        if (_pages.Format.EverQuarantined is null)
            return this;
        var own = new BackendView(_pages, Batches) { IsLenient = true };
        Unpin();
        return own;
    }

    public bool IsQuarantined(Revision revision) => _pages.Format.EverQuarantined?.Contains(revision) == true;

    /// <summary>Called for each record of the pages, after it was found: its block stops counting as damaged only when it is
    /// listed.</summary>
    /// <exception cref="EtcdException">It is in quarantine.</exception>
    public void Admit(Revision revision)
    {
        if (IsQuarantined(revision))
            HasReadDamage = IsLenient ? true : throw new EtcdException(EtcdError.RecordDamaged);
    }

    /// <returns>False if the view is gone: take the current one.</returns>
    public bool TryPin() => _pins.TryPin();

    public void Unpin()
    {
        if (!_pins.Unpin())
            return;
        _pages.Release();
        foreach (PendingBatch batch in Batches)
            batch.Lasting.Release();
    }

    /// <summary>The record of a put.</summary>
    /// <returns>False if there is none: it was compacted away.</returns>
    public bool TryGetRecord(Revision revision, out ReadOnlySpan<byte> value)
    {
        if (TryFindBatch(revision, out int batch))
        {
            bool found = Batches[batch].Records.TryFind(revision, out int index);
            value = found ? Batches[batch].Records[index].Value.Span : default;
            return found;
        }
        bool isFound = _pages.TryGetRecord(revision, out value);
        if (isFound)
            Admit(revision);
        return isFound;
    }

    /// <summary>The record of a put or a deletion, for a reader that takes only a part of it.</summary>
    /// <returns>False if there is none: it was compacted away.</returns>
    public bool TryGetInParts(Revision revision, bool isTombstone, out RecordInParts record)
    {
        if (TryFindBatch(revision, out int batch))
        {
            bool found = Batches[batch].Records.TryFind(revision, out int index);
            record = found ? Batches[batch].Records[index].Value.Span : default;
            return found;
        }
        bool isFound = _pages.TryGetInParts(revision, isTombstone, out record);
        if (isFound)
            Admit(revision);
        return isFound;
    }

    /// <summary>The record at a place that was found in this view.</summary>
    /// <param name="buffer">Null at first. The result is valid until it is used again.</param>
    public ReadOnlySpan<byte> RecordAt(scoped in RecordPlace place, scoped ref byte[]? buffer, Span<byte> room = default) =>
        place.Batch == RecordPlace.InPages
            ? _pages.RecordAt(place.InPage, ref buffer, room)
            : Batches[place.Batch].Records[place.Index].Value.Span;

    /// <summary>Which batch a record of that revision would be in.</summary>
    /// <returns>False if it can only be in the pages.</returns>
    public bool TryFindBatch(Revision revision, out int batch)
    {
        for (batch = Batches.Length - 1; batch >= 0; batch--)
        {
            RecordLog records = Batches[batch].Records;
            if (records.Count > 0 && revision.CompareTo(records[0].Revision) >= 0)
                return true;
        }
        return false;
    }

    /// <summary>Walks all records whose revision is not below <paramref name="from"/>.</summary>
    public RecordCursor Scan(Revision from) => new(this, from);

    /// <summary>A value of a small bucket.</summary>
    public ReadOnlyMemory<byte>? Get(Bucket bucket, ReadOnlyMemory<byte> key)
    {
        for (int i = Batches.Length - 1; i >= 0; i--)
        {
            if (Batches[i].TryGet(bucket, key, out ReadOnlyMemory<byte>? value))
                return value;
        }
        // Not a conditional expression: its null would be converted to an empty memory.
        if (_pages.Format.Get(_pages.Bucket(bucket), bucket, key.Span) is { } stored)
            return stored;
        return null;
    }

    /// <summary>All pairs of a small bucket in byte-wise key order.</summary>
    public List<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> List(Bucket bucket)
    {
        var merged = new SortedDictionary<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>(ByteComparer.Instance);
        foreach ((byte[] name, byte[] value) in _pages.Format.List(_pages.Bucket(bucket), bucket))
            merged[name] = value;
        foreach (PendingBatch batch in Batches)
        {
            foreach ((ReadOnlyMemory<byte> key, ReadOnlyMemory<byte>? value) in batch.Changes(bucket))
            {
                if (value is { } bytes)
                    merged[key] = bytes;
                else
                    merged.Remove(key);
            }
        }
        return [.. merged];
    }
}

/// <summary>A database read transaction that several <see cref="BackendView"/>s share.</summary>
internal sealed class CommittedPages(BoltReadTransaction transaction, DatabaseFormat format)
{
    private int _references;

    public BoltReadTransaction Transaction => transaction;

    public DatabaseFormat Format => format;

    /// <summary>As they are stored; <see cref="Format"/> reads them.</summary>
    public BoltBucket Records { get; } = transaction.Bucket(BucketNames.Of(Backend.Bucket.Key)).AsWriteOnce();

    public BoltBucket Bucket(Bucket bucket) => transaction.Bucket(BucketNames.Of(bucket));

    public bool TryGetRecord(Revision revision, out ReadOnlySpan<byte> value)
    {
        ReadOnlySpan<byte> key = RevisionKey.Write(stackalloc byte[RevisionKey.TombstoneBytes], revision);
        bool isFound = Records.TryGet(key, out ReadOnlySpan<byte> stored);
        value = format.ReadRecord(key, stored);
        return isFound;
    }

    public bool TryGetInParts(Revision revision, bool isTombstone, out RecordInParts record)
    {
        ReadOnlySpan<byte> key = RevisionKey.Write(stackalloc byte[RevisionKey.TombstoneBytes], revision, isTombstone);
        bool isFound = Records.TryGetUnverified(key, out ReadOnlySpan<byte> stored);
        // Decrypting authenticates the whole record.
        record = format.Key is null ? new RecordInParts(stored, transaction) : format.ReadRecord(key, stored);
        return isFound;
    }

    /// <summary>The record of a put.</summary>
    public ReadOnlySpan<byte> RecordAt(BoltPlace place, scoped ref byte[]? buffer, Span<byte> room) =>
        format.Key is null ? transaction.ValueAt(place) : format.ReadRecord(KeyAt(place), transaction.ValueAt(place), ref buffer, room);

    /// <summary>Verifies and returns a part of the record of a put. The first part is verified together with the record's key.</summary>
    /// <exception cref="Foundation.CorruptException">These bytes are damaged.</exception>
    public ReadOnlySpan<byte> PartAt(BoltPlace place, int start, int bytes, scoped ref byte[]? buffer, Span<byte> room)
    {
        // An encrypted record is read whole, and decrypting it again for a later part authenticates it again.
        int storedBytes = format.Key is null ? bytes : place.Bytes;
        if (start == 0)
            transaction.Verify(transaction.ValueAt(new BoltPlace(place.Offset - RevisionKey.Bytes, RevisionKey.Bytes + storedBytes)));
        else if (format.Key is null)
            transaction.Verify(transaction.ValueAt(place).Slice(start, bytes));
        return RecordAt(place, ref buffer, room).Slice(start, bytes);
    }

    /// <summary>On a page, the key lies right before its value.</summary>
    public ReadOnlySpan<byte> KeyAt(BoltPlace put) => transaction.ValueAt(new BoltPlace(put.Offset - RevisionKey.Bytes, RevisionKey.Bytes));

    public void AddReference() => Interlocked.Increment(ref _references);

    public void Release()
    {
        if (Interlocked.Decrement(ref _references) == 0)
            transaction.Dispose();
    }
}
