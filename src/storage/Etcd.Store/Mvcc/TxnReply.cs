using System.Buffers;

namespace Etcd.Store.Mvcc;

/// <summary>The answer to a transaction or deletion that returns many records: encoded bytes with the records of its ranges between them.</summary>
internal sealed class TxnReply : StoredReply
{
    private readonly MvccStore _store;
    private readonly ReadOnlyMemory<byte> _bytes;
    private readonly List<StoredPart> _parts;
    private int _writtenBytes;
    private int _writtenParts;

    /// <param name="bytes">Everything but the records of <paramref name="parts"/>.</param>
    public TxnReply(MvccStore store, ReadOnlyMemory<byte> bytes, List<StoredPart> parts)
    {
        (_store, _bytes, _parts) = (store, bytes, parts);
        BodyBytes = bytes.Length + parts.Sum(static part => part.Records.Bytes);
    }

    // An answer whose client has gone before it was applied may have no owner any more.
    ~TxnReply() => Release();

    private protected override bool Write(IBufferWriter<byte> output, int wantedBytes)
    {
        bool hasPart = _writtenParts < _parts.Count;
        int bytes = (hasPart ? _parts[_writtenParts].Position : _bytes.Length) - _writtenBytes;
        if (bytes > 0)
        {
            bytes = Math.Min(bytes, wantedBytes);
            output.Write(_bytes.Span.Slice(_writtenBytes, bytes));
            _writtenBytes += bytes;
        }
        else if (hasPart && !_parts[_writtenParts].Records.WriteNext(output, wantedBytes))
        {
            _parts[_writtenParts++].Records.Dispose();
        }
        return _writtenBytes < _bytes.Length || _writtenParts < _parts.Count;
    }

    private protected override void WritePreview(IBufferWriter<byte> output)
    {
        int written = 0;
        foreach ((int position, RangeRecords records) in _parts)
        {
            output.Write(_bytes.Span[written..position]);
            records.Preview(output);
            written = position;
        }
        output.Write(_bytes.Span[written..]);
    }

    private protected override bool TryMoveToPresent()
    {
        bool hasMovedAll = true;
        for (int i = _writtenParts; i < _parts.Count; i++)
            hasMovedAll &= _parts[i].Records.TryMoveTo(_store.PinRecords(), MaxCopiedBytes / _parts.Count);
        return hasMovedAll;
    }

    private protected override void Release()
    {
        while (_writtenParts < _parts.Count)
            _parts[_writtenParts++].Records.Dispose();
    }
}

/// <summary>Records that belong into an encoded response.</summary>
/// <param name="Position">Of the byte before which they belong.</param>
internal readonly record struct StoredPart(int Position, RangeRecords Records);
