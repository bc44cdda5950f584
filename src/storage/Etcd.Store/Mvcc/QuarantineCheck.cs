using Etcd.Protocol.Wire;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc.Index;

namespace Etcd.Store.Mvcc;

/// <summary>Tells before a write is proposed whether its outcome may depend on a record in quarantine. In the log, such an entry would
/// mean one thing here and another to a replay of the archive, which has the sound record.</summary>
internal readonly ref struct QuarantineCheck(IndexView index, BackendView records)
{
    private readonly IndexView _index = index;

    public bool PutNeeds(ReadOnlySpan<byte> request)
    {
        PutRequestFields put = PutRequestFields.Parse(request);
        return (put.IgnoreValue || put.IgnoreLease) && Covers(new KeyRange(put.Key, default));
    }

    /// <summary>Looks at both branches, because the state may change until the entry is applied.</summary>
    public bool TxnNeeds(ReadOnlySpan<byte> request)
    {
        TxnRequestFields txn = TxnRequestFields.Parse(request);
        foreach (ReadOnlySpan<byte> encoded in txn.Compares)
        {
            CompareFields compare = CompareFields.Parse(encoded);
            if (compare.Target is CompareTarget.Value or CompareTarget.Lease && Covers(new KeyRange(compare.Key, compare.RangeEnd)))
                return true;
        }
        return BranchNeeds(txn.Success) || BranchNeeds(txn.Failure);
    }

    private bool BranchNeeds(RepeatedField branch)
    {
        foreach (ReadOnlySpan<byte> encoded in branch)
        {
            RequestOpFields operation = RequestOpFields.Parse(encoded);
            if ((operation.Kind == RequestOpKind.Txn && TxnNeeds(operation.Request))
                || (operation.Kind == RequestOpKind.Put && PutNeeds(operation.Request)))
                return true;
        }
        return false;
    }

    private bool Covers(in KeyRange range)
    {
        if (range.IsSingle)
            return _index.TryFind(range.Key, out KeyEntry entry) && !entry.IsTombstone && records.IsQuarantined(entry.Mod);
        IndexCursor cursor = _index.Scan(range.Key, range.End, range.HasEnd);
        while (cursor.MoveNext())
        {
            if (!cursor.Entry.IsTombstone && records.IsQuarantined(cursor.Entry.Mod))
                return true;
        }
        return false;
    }
}
