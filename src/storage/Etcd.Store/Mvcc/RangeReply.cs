using System.Buffers;

namespace Etcd.Store.Mvcc;

/// <summary>The answer to one RangeRequest.</summary>
public sealed class RangeReply : StoredReply
{
    private readonly MvccStore _store;
    private RangeRecords? _records;
    private bool _hasTotals = true;

    internal RangeReply(MvccStore store, RangeRecords records, long revision, long count, bool more)
    {
        _store = store;
        _records = records;
        Revision = revision;
        Count = count;
        More = more;
        BodyBytes = records.Bytes + RangeQuery.TotalsSize(more, count);
        if (BodyBytes > SmallBytes)
            records.LeaveBatches();
    }

    /// <summary>For the response header: the store's revision when the view was taken.</summary>
    public long Revision { get; }

    /// <summary>Keys in the range, ignoring limit and filters.</summary>
    public long Count { get; }

    /// <summary>More keys are in the range than the limit let through.</summary>
    public bool More { get; }

    /// <summary>Of the last pair, until the answer is written; empty if there is none.</summary>
    public ReadOnlySpan<byte> LastKey => _records is null ? [] : _records.LastKey;

    /// <summary>Leaves <see cref="Count"/> and <see cref="More"/> out of the body, for a message that has only pairs. Before anything is written.</summary>
    public void DropTotals() => (_hasTotals, BodyBytes) = (false, _records!.Bytes);

    private protected override bool Write(IBufferWriter<byte> output, int wantedBytes)
    {
        if (_records is null)
            return false;
        if (_records.WriteNext(output, wantedBytes))
            return true;
        if (_hasTotals)
            RangeQuery.WriteTotals(More, Count, output);
        Release();
        return false;
    }

    private protected override void WritePreview(IBufferWriter<byte> output)
    {
        _records!.Preview(output);
        if (_hasTotals)
            RangeQuery.WriteTotals(More, Count, output);
    }

    private protected override bool TryMoveToPresent() => _records?.TryMoveTo(_store.PinRecords(), MaxCopiedBytes) ?? true;

    private protected override void Release()
    {
        _records?.Dispose();
        _records = null;
    }
}
