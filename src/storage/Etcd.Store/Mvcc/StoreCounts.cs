namespace Etcd.Store.Mvcc;

/// <summary>What a store has done since it was opened, as etcd counts it for its metrics.</summary>
/// <remarks>Only the apply thread puts and deletes; everything else may be counted by any thread.</remarks>
public sealed class StoreCounts
{
    private long _puts, _putBytes, _deletes, _ranges, _transactions, _compactedRecords;

    public long Puts => Volatile.Read(ref _puts);

    /// <summary>Keys and values of all puts.</summary>
    public long PutBytes => Volatile.Read(ref _putBytes);

    /// <summary>Delete requests, whether or not they found a key.</summary>
    public long Deletes => Volatile.Read(ref _deletes);

    public long Ranges => Volatile.Read(ref _ranges);

    /// <summary>Transactions that did more than one thing.</summary>
    public long Transactions => Volatile.Read(ref _transactions);

    /// <summary>Records that compactions have deleted.</summary>
    public long CompactedRecords => Volatile.Read(ref _compactedRecords);

    internal void Put(int bytes)
    {
        Volatile.Write(ref _puts, _puts + 1);
        Volatile.Write(ref _putBytes, _putBytes + bytes);
    }

    internal void Delete() => Volatile.Write(ref _deletes, _deletes + 1);

    internal void Range() => Interlocked.Increment(ref _ranges);

    /// <summary>Any thread: a transaction without writes needs no other.</summary>
    internal void Transaction(int operations, int ranges)
    {
        Interlocked.Add(ref _ranges, ranges);
        if (operations > 1)
            Interlocked.Increment(ref _transactions);
    }

    internal void Compacted(long records) => Interlocked.Add(ref _compactedRecords, records);
}
