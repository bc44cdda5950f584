using Etcd.Bolt;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Protocol.Wire;

namespace Etcd.Store.Backend;

/// <summary>A user key as it was found in a record.</summary>
public readonly record struct KeyAtRevision(byte[] Key, long Revision);

/// <summary>What a member can do about damage in its database without another member. For a backend with checksums. Thread-safe.</summary>
public sealed class DatabaseDamage(BatchingBackend backend)
{
    private const int KeyField = Protocol.Kv.KeyValue.KeyFieldNumber;

    /// <summary>Records that are kept from clients.</summary>
    public int QuarantinedCount => backend.Format.Quarantine?.Keys.Count() ?? 0;

    /// <inheritdoc cref="BoltChecksums.WereFound"/>
    public bool WereChecksumsFound => Checksums.WereFound;

    /// <inheritdoc cref="BoltChecksums.WereNeverKept"/>
    public bool WereChecksumsNeverKept => Checksums.WereNeverKept;

    private BoltChecksums Checksums => backend.BetweenCommits(static current => current.Checksums!);

    /// <inheritdoc cref="BoltChecksums.CorrectFlippedBits(IFileSystem, string, string)"/>
    public static IReadOnlyList<long> CorrectFlippedBits(IFileSystem files, string path, string checksumPath) =>
        BoltChecksums.CorrectFlippedBits(files, path, checksumPath);

    /// <inheritdoc cref="BoltChecksums.CorrectFlippedBits()"/>
    public IReadOnlyList<long> CorrectFlippedBits() => backend.BetweenCommits(static current => current.Checksums!.CorrectFlippedBits());

    /// <inheritdoc cref="BoltChecksums.Scrub"/>
    public long? Scrub(long offset, int maxBytes, out int rewrittenPages)
    {
        try
        {
            return Checksums.Scrub(offset, maxBytes, out rewrittenPages);
        }
        catch (Exception replaced) when (replaced is ObjectDisposedException or BoltException { Error: BoltError.DatabaseNotOpen })
        {
            rewrittenPages = 0;
            return null;
        }
    }

    /// <summary>The records that hold these bytes of the file. Reads all records, and stops at damage.</summary>
    public IReadOnlyList<KeyAtRevision> KeysAt(IReadOnlyList<long> offsets) => Read((reading, format) =>
    {
        List<KeyAtRevision> keys = [];
        try
        {
            BoltCursor records = reading.Bucket(BucketNames.Of(Bucket.Key)).Cursor();
            for (bool found = records.First(); found && keys.Count < offsets.Count; found = records.Next())
            {
                (long start, long end) = (records.Place.Offset - records.Key.Length, records.Place.Offset + records.Place.Bytes);
                if (offsets.Any(offset => offset >= start && offset < end))
                    keys.Add(Name(format, records.Key, records.Value));
            }
        }
        catch (CorruptException)
        {
            // The backend's observer has been told.
        }
        return keys;
    });

    /// <summary>Keeps the damaged records from clients, and makes all others usable again. Reads the whole file, and commits
    /// wait.</summary>
    /// <param name="isKnown">Whether the key that a damaged record names exists. Asked if the damage may have changed that name.</param>
    /// <returns>False if every page matches its checksums.</returns>
    /// <exception cref="CorruptException">More is damaged than the content of records, or a record no longer says whose it is.</exception>
    public bool Quarantine(Func<KeyAtRevision, bool> isKnown) => backend.BetweenCommits(current =>
    {
        DatabaseFormat format = backend.Format;
        int blocks = current.Checksums!.AcceptDamagedRecords(BucketNames.Of(Bucket.Key), records =>
        {
            foreach ((byte[] key, byte[] value, int soundBytes) in records)
            {
                KeyAtRevision record = Name(format, key, value);
                // The name is a record's first field.
                if (soundBytes < WireWriter.BytesFieldSize(KeyField, record.Key.Length) && !isKnown(record))
                    throw new CorruptException(backend.File.Path, -1, $"the record of revision {record.Revision} has a damaged key");
            }
            if (Backend.Quarantine.Of(records.Select(static record => record.Key).Concat(format.Quarantine?.Keys ?? [])) is not { } all)
                return;
            format.EverQuarantined = Backend.Quarantine.Of(all.Keys.Concat(format.EverQuarantined?.Keys ?? []));
            format.Quarantine = all;
            using BoltWriteTransaction transaction = current.BeginWrite();
            all.Write(transaction);
            transaction.Commit();
        });
        if (blocks > 0)
            backend.CommitNow(); // Saves the checksums.
        return blocks > 0;
    });

    /// <summary>Forgets the records that a compaction has removed.</summary>
    /// <returns>The others, oldest first.</returns>
    public IReadOnlyList<KeyAtRevision> ListQuarantined()
    {
        if (backend.Format.Quarantine is null)
            return [];
        return backend.BetweenCommits(_ => Read<IReadOnlyList<KeyAtRevision>>((reading, format) =>
        {
            format.Quarantine = Backend.Quarantine.Read(reading);
            BoltBucket records = reading.Bucket(BucketNames.Of(Bucket.Key)).AsWriteOnce();
            return [.. (format.Quarantine?.Keys ?? []).Select(key => Name(format, key, records.TryGet(key, out var value) ? value : []))];
        }));
    }

    /// <summary>The receiver of a snapshot would take a damaged record for a sound one.</summary>
    internal void RejectSnapshotIfQuarantined()
    {
        if (ListQuarantined() is [var first, ..])
            throw new CorruptException(backend.File.Path, -1, $"a snapshot would have the damaged record of revision {first.Revision}");
    }

    /// <exception cref="CorruptException">It cannot be read, or is not the record of its revision.</exception>
    private KeyAtRevision Name(DatabaseFormat format, ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored)
    {
        long revision = RevisionKey.Parse(key, out bool isTombstone).Main;
        try
        {
            KeyValueFields fields = KeyValueFields.Parse(format.ReadRecord(key, stored));
            if (stored.IsEmpty || (!fields.Key.IsEmpty && (isTombstone || fields.ModRevision == revision)))
                return new KeyAtRevision(fields.Key.ToArray(), revision);
        }
        catch (WireFormatException)
        {
            // Reported below.
        }
        throw new CorruptException(backend.File.Path, -1, $"the record of revision {revision} is damaged beyond its value");
    }

    private T Read<T>(Func<BoltReadTransaction, DatabaseFormat, T> read)
    {
        (BoltReadTransaction reading, DatabaseFormat format) = backend.BetweenCommits(current => (current.BeginRead(), backend.Format));
        using (reading)
            return read(reading, format);
    }
}
