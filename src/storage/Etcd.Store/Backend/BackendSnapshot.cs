using System.Buffers.Binary;
using Etcd.Bolt;
using Etcd.Encryption;
using Etcd.Foundation;

namespace Etcd.Store.Backend;

/// <summary>The bytes of the database at one moment, without those that were deleted. Writes go on. Single reader.</summary>
/// <remarks>Pages that it sees are not reused until it is disposed, so the file grows under a slow receiver.</remarks>
public sealed class BackendSnapshot : IDisposable
{
    private readonly BoltSnapshot _copy;
    private readonly Action _closed;
    private readonly DatabaseFormat _format;
    private readonly string _path;
    private readonly Quarantine? _quarantinedAtStart;

    internal BackendSnapshot(BoltSnapshot copy, DatabaseFormat format, string path, Action closed)
    {
        (Key, _format, _path, _quarantinedAtStart) = (format.Key, format, path, format.EverQuarantined);
        _closed = closed;
        _copy = copy;
        BoltReadTransaction transaction = copy.Transaction;
        Length = transaction.SizeBytes;
        if (transaction.Bucket(BucketNames.Of(Bucket.Meta)).TryGet(BucketNames.ConsistentIndex, out ReadOnlySpan<byte> index))
            ConsistentIndex = BinaryPrimitives.ReadUInt64BigEndian(index);
    }

    /// <summary>Bytes of the whole copy, known from the start.</summary>
    public long Length { get; }

    /// <summary>What the copy is encrypted with; null if it is plain.</summary>
    public DataKey? Key { get; }

    /// <summary>Raft index whose effects, and all before it, are in the copy.</summary>
    public ulong ConsistentIndex { get; }

    /// <summary>Copies the next bytes.</summary>
    /// <returns>Bytes copied; 0 at the end.</returns>
    /// <exception cref="CorruptException">The database is damaged.</exception>
    public int Read(Span<byte> buffer)
    {
        int bytes = _copy.Read(buffer);
        return _format.EverQuarantined == _quarantinedAtStart
            ? bytes
            : throw new CorruptException(_path, -1, "damage was found during a snapshot");
    }

    public void Dispose()
    {
        _copy.Dispose();
        _closed();
    }
}
