using Etcd.Protocol.Wire;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc;

namespace Etcd.Store.Watch;

/// <summary>Encodes the current change at most twice, with and without the previous pair, however many watchers it has.</summary>
/// <param name="maxBytes">Of its copies. Further events stay in the database.</param>
internal sealed class ChangeEncoder(MvccStore store, long maxBytes) : IDisposable
{
    private Revision _encoded;
    private byte[]? _plain;
    private byte[]? _withPrevious;
    private BackendView? _records;

    /// <summary>Of all copies so far.</summary>
    public long Bytes { get; private set; }

    /// <summary>The user key in an encoded record.</summary>
    public static ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> record)
    {
        var reader = new WireReader(record);
        return reader.TryReadTag(out int field, out WireType type) && field == KeyValueFields.KeyField ? reader.ReadBytes(type) : default;
    }

    /// <param name="listedBytes">What the caller's lists of events take.</param>
    public FoundEvent Encode(in Change change, bool withPrevious, long listedBytes = 0)
    {
        if (Bytes + listedBytes > maxBytes)
            return new FoundEvent(change.Revision, Encoded: null);
        if (_encoded != change.Revision)
        {
            _encoded = change.Revision;
            _plain = null;
            _withPrevious = null;
        }
        byte[] encoded = withPrevious && change.Previous.Main != 0
            ? _withPrevious ??= Copy(change, Previous(change.Previous))
            : _plain ??= Copy(change, previous: default);
        return new FoundEvent(change.Revision, encoded);
    }

    public void Dispose() => _records?.Unpin();

    private byte[] Copy(in Change change, ReadOnlySpan<byte> previous)
    {
        byte[] encoded = new EventParts(change.IsDelete, change.Record.Span, change.Revision.Main, previous).ToArray();
        Bytes += encoded.Length;
        return encoded;
    }

    // Empty if it is damaged, or a compaction has removed it already: then the event comes without it, as in etcd.
    private ReadOnlySpan<byte> Previous(Revision revision)
    {
        _records ??= store.PinRecords();
        return !_records.IsQuarantined(revision) && _records.TryGetRecord(revision, out ReadOnlySpan<byte> record) ? record : default;
    }
}
