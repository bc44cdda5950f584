using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;
using Etcd.Wal.Records;
using Etcd.Wal.Segments;

namespace Etcd.Wal.Indexing;

/// <summary>Consecutive entries of one term in one segment, few enough for one raft message. It ends where the next block begins.</summary>
/// <param name="Place">Of the record with the first entry. An encrypted record may begin with earlier ones.</param>
/// <param name="BytesBefore">Of all entries in earlier blocks, also forgotten ones.</param>
internal readonly record struct EntryBlock(ulong FirstIndex, ulong Term, RecordPlace Place, long BytesBefore)
{
    /// <summary>Reads the entries from <paramref name="first"/> to <paramref name="last"/>, which are in this block and on disk.</summary>
    /// <exception cref="CorruptException">The segment is damaged.</exception>
    /// <exception cref="IOException">It is gone, or the disk failed.</exception>
    public Entry[] Read(IFileSystem files, ulong first, ulong last)
    {
        _ = SegmentName.TryParse(Path.GetFileName(Place.Path), out SegmentName name);
        using var segment = new Segment(files.OpenFile(Place.Path, FileOpenMode.Read), name, Place.Path);
        var reader = new RecordReader(segment, Place.Offset, Place.Crc);
        var entries = new Entry[last - first + 1];
        int count = 0;
        while (reader.TryRead(out WalRecord record))
        {
            foreach (ReadOnlyMemory<byte> encoded in EntriesIn(record))
            {
                Entry entry = Decode(record, encoded);
                if (count == 0 && entry.Index < first)
                    continue;
                ulong due = first + (ulong)count;
                if (entry.Index != due || entry.Term != Term)
                    throw Corrupt(record, $"wal: entry {entry.Index} of term {entry.Term} is where {due} of term {Term} was written");
                entries[count++] = entry with { Data = entry.Data.ToArray() };
                if (count == entries.Length)
                    return entries;
            }
        }
        throw new CorruptException(Place.Path, reader.EndOffset, $"wal: the segment ends before entry {first + (ulong)count}");
    }

    private IEnumerable<ReadOnlyMemory<byte>> EntriesIn(WalRecord record) => (record.Type, Place.Key) switch
    {
        (RecordType.Entry, null) => [record.Data],
        (RecordType.EncryptedEntries, { } key) => EntryBatch.Read(key, record),
        _ => [],
    };

    private static Entry Decode(in WalRecord record, ReadOnlyMemory<byte> encoded)
    {
        try
        {
            return EntryCodec.Read(encoded);
        }
        catch (WireFormatException failure)
        {
            throw Corrupt(record, $"wal: {record.Type} record cannot be read: {failure.Message}");
        }
    }

    private static CorruptException Corrupt(in WalRecord record, string message) => new(record.Path, record.Offset, message);
}
