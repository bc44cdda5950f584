using Etcd.Encryption;

namespace Etcd.Wal.Indexing;

/// <summary>All that a reader needs to begin at a record in the middle of a segment.</summary>
/// <param name="Path">Of the segment.</param>
/// <param name="Crc">The running checksum before the record.</param>
/// <param name="Key">Null if the segment is plain.</param>
internal readonly record struct RecordPlace(string Path, long Offset, uint Crc, DataKey? Key);
