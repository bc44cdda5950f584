using Etcd.Bolt;

namespace Etcd.Store.Backend;

/// <summary>Where a record lies in one <see cref="BackendView"/>.</summary>
internal readonly struct RecordPlace
{
    /// <summary>Value of <see cref="Batch"/> for a record in the database's pages.</summary>
    public const int InPages = -1;

    /// <summary>The bits above hold the bytes that encryption adds: a range keeps one of these for each key, so it stays small.</summary>
    private const int OffsetBits = 56;

    private readonly long _position;
    private readonly int _bytes;

    /// <param name="bytes">Length of the record, which is less than the stored one if it is encrypted.</param>
    public RecordPlace(BoltPlace place, int bytes)
    {
        (Batch, _position, _bytes) = (InPages, ((long)(place.Bytes - bytes) << OffsetBits) | place.Offset, bytes);
    }

    /// <param name="batch">Index of the pending batch.</param>
    /// <param name="index">Index of the record in it.</param>
    /// <param name="bytes">Length of the record.</param>
    public RecordPlace(int batch, int index, int bytes)
    {
        (Batch, _position, _bytes) = (batch, index, bytes);
    }

    public int Batch { get; }

    public int Index => (int)_position;

    public BoltPlace InPage => new(_position & ((1L << OffsetBits) - 1), _bytes + (int)(_position >> OffsetBits));

    /// <summary>Length of the record.</summary>
    public int Bytes => _bytes;
}
