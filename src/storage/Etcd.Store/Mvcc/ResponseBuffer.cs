using System.Buffers;
using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Wire;
using Etcd.Store.Apply;
using Etcd.Store.Backend;

namespace Etcd.Store.Mvcc;

/// <summary>Builds an encoded response whose nested messages get their lengths when they are finished.</summary>
/// <remarks>A nested message begins with one byte kept free for its length; a longer length moves the message. Reused; not
/// thread-safe.</remarks>
/// <param name="maxKeyListBytes">The memory that all <see cref="KeyList"/>s of one response may take.</param>
internal sealed class ResponseBuffer(long maxKeyListBytes) : IBufferWriter<byte>
{
    private const int KeptBytes = 64 * 1024;
    private byte[] _bytes = new byte[256];
    private List<StoredPart>? _parts;
    private long _keyListBytes;

    public long KeyListBytesLeft => maxKeyListBytes - _keyListBytes;

    public int Length { get; private set; }

    public ReadOnlySpan<byte> Written => _bytes.AsSpan(0, Length);

    /// <summary>Makes it empty, for the next response.</summary>
    public void Clear()
    {
        (Length, _keyListBytes) = (0, 0);
        _parts?.ForEach(static part => part.Records.Dispose());
        _parts = null;
        if (_bytes.Length > KeptBytes)
            _bytes = new byte[256]; // One huge answer should not keep its memory for good.
    }

    /// <summary>Whether records of that size are copied into the response.</summary>
    public bool HasRoomFor(long recordBytes) => Length + recordBytes <= StoredReply.SmallBytes;

    public void Advance(int count) => Length += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(Math.Max(1, sizeHint));
        return _bytes.AsMemory(Length);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    /// <summary>A number field, unless it is zero.</summary>
    public void WriteNumber(int field, long value)
    {
        if (value == 0)
            return;
        var writer = new WireWriter(GetSpan(WireWriter.OptionalSize(field, value)));
        writer.WriteOptional(field, value);
        Length += writer.BytesWritten;
    }

    /// <summary>Writes one message field per record. If they are large, they stay in the store until the response is sent.</summary>
    /// <param name="view">Pinned by the caller.</param>
    /// <param name="keys">Null if the pairs have their values.</param>
    /// <returns>False if a record is missing.</returns>
    public bool TryWriteRecords(BackendView view, ReadOnlySpan<Revision> revisions, KeyList? keys, int field)
    {
        bool isPinned = view.TryPin();
        Invariant.Holds(isPinned, "a transaction reads a view that nobody has pinned");
        var records = new RangeRecords(view, keys, field);
        bool staysInStore = false;
        try
        {
            if (!records.TryLocate(revisions))
                return false;
            if (HasRoomFor(records.Bytes))
            {
                records.WriteNext(this, long.MaxValue);
                return true;
            }
            records.LeaveBatches();
            _keyListBytes += keys is { } list ? (long)(list.Count + revisions.Length) * KeyList.BytesPerKey : 0;
            (_parts ??= []).Add(new StoredPart(Length, records));
            staysInStore = true;
            return true;
        }
        finally
        {
            Planted.Bug("ResponseKeepsItsPages", ref staysInStore, true);
            if (!staysInStore)
                records.Dispose();
        }
    }

    /// <summary>The result of a request that was done, with this response.</summary>
    public ApplyResult Finish(MvccStore store, long revision)
    {
        if (_parts is not { } parts)
            return ApplyResult.Done(revision, Written.ToArray());
        _parts = null;
        return ApplyResult.Done(revision) with { Large = new TxnReply(store, Written.ToArray(), parts) };
    }

    /// <summary>A finished message field.</summary>
    public void WriteMessage(int field, ReadOnlySpan<byte> message)
    {
        var writer = new WireWriter(GetSpan(WireWriter.BytesFieldSize(field, message.Length)));
        writer.WriteField(field, message);
        Length += writer.BytesWritten;
    }

    /// <summary>The header of a response inside a transaction, which has only the revision.</summary>
    public void WriteHeader(long revision)
    {
        const int HeaderField = 1, RevisionField = 3;
        int header = BeginMessage(HeaderField);
        WriteNumber(RevisionField, revision);
        EndMessage(header);
    }

    /// <summary>Begins a nested message.</summary>
    /// <returns>To be handed to <see cref="EndMessage"/>.</returns>
    public int BeginMessage(int field)
    {
        var writer = new WireWriter(GetSpan(WireWriter.BytesFieldSize(field, 0)));
        writer.WriteLength(field, 0);
        Length += writer.BytesWritten;
        return Length;
    }

    public void EndMessage(int begin)
    {
        int bytes = Length - begin;
        long length = bytes;
        int firstPart = _parts?.Count ?? 0;
        for (; firstPart > 0 && _parts![firstPart - 1].Position >= begin; firstPart--)
            length += _parts[firstPart - 1].Records.Bytes;
        int lengthBytes = WireWriter.VarintSize((ulong)length);
        if (lengthBytes > 1)
        {
            Reserve(lengthBytes);
            _bytes.AsSpan(begin, bytes).CopyTo(_bytes.AsSpan(begin + lengthBytes - 1));
            Length += lengthBytes - 1;
            for (int i = firstPart; i < _parts?.Count; i++)
                _parts[i] = _parts[i] with { Position = _parts[i].Position + lengthBytes - 1 };
        }
        var target = new WireWriter(_bytes.AsSpan(begin - 1));
        target.WriteVarint((ulong)length);
    }

    private void Reserve(int bytes)
    {
        if (_bytes.Length - Length < bytes)
            Array.Resize(ref _bytes, Math.Max(_bytes.Length * 2, Length + bytes));
    }
}
