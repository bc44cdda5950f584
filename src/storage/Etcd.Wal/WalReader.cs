using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;
using Etcd.Wal.Records;
using Etcd.Wal.Segments;

namespace Etcd.Wal;

/// <summary>Looks at a log without a lock and without changing it, also while another process writes it.</summary>
/// <remarks>A torn tail is not an error here. All methods throw <see cref="CorruptException"/> for damage anywhere else and
/// <see cref="WalException"/> if the log, or the part asked for, is not there. Those that read entries throw
/// <see cref="KeyException"/> if the keys do not open a segment.</remarks>
public static class WalReader
{
    /// <summary>Everything after a snapshot.</summary>
    /// <exception cref="WalException">Also if the log has no record of the snapshot.</exception>
    public static WalContents Read(IFileSystem files, string directory, in WalSnapshot start, Keyring? keys = null) =>
        Read(files, directory, start, keepsEntries: true, keys ?? Keyring.None);

    /// <summary>Checks every record after a snapshot and keeps none.</summary>
    /// <returns>The last hard state.</returns>
    /// <exception cref="WalException">Also if the log has no record of the snapshot.</exception>
    public static HardState Verify(IFileSystem files, string directory, in WalSnapshot start, Keyring? keys = null) =>
        Read(files, directory, start, keepsEntries: false, keys ?? Keyring.None).HardState;

    /// <summary>All snapshots that the log vouches for, oldest first: those up to the last known commit index. A newer one may belong
    /// to a leader that lost.</summary>
    public static IReadOnlyList<WalSnapshot> ValidSnapshots(IFileSystem files, string directory)
    {
        var segmentDirectory = new SegmentDirectory(files, directory);
        return SnapshotsIn(segmentDirectory, segmentDirectory.List().Names);
    }

    /// <summary>The last of <see cref="ValidSnapshots"/>: at least two if there are so many, because a start falls back to the second.
    /// Segments that end before the newest may be damaged or missing: they were perhaps kept only for another member.</summary>
    /// <param name="skipped">Told of such damage, and the path of the first segment after it.</param>
    public static IReadOnlyList<WalSnapshot> NewestSnapshots(
        IFileSystem files, string directory, Action<CorruptException, string>? skipped = null)
    {
        var segmentDirectory = new SegmentDirectory(files, directory);
        SegmentName[] names = segmentDirectory.List().Names;
        CorruptException? damage = null;
        for (int first = 0; first < names.Length; first++)
        {
            try
            {
                List<WalSnapshot> snapshots = NewestIn(segmentDirectory, names[first..]);
                if (damage is null)
                    return snapshots;
                if (snapshots.Count == 0 || snapshots[^1].Index < names[first].FirstIndex)
                    break;
                skipped?.Invoke(damage, Path.Combine(directory, names[first].ToString()));
                return snapshots;
            }
            catch (CorruptException found)
            {
                damage = found;
                // The segment that is blamed is tried as the first one: after a gap it is intact.
                first = Math.Max(first, Array.FindIndex(names, name => name.ToString() == Path.GetFileName(found.File)) - 1);
            }
        }
        throw damage!;
    }

    private static List<WalSnapshot> NewestIn(SegmentDirectory segmentDirectory, SegmentName[] names)
    {
        const int UsualSegments = 5;
        for (int count = UsualSegments; ; count *= 4)
        {
            List<WalSnapshot> snapshots = SnapshotsIn(segmentDirectory, names[Math.Max(names.Length - count, 0)..]);
            if (snapshots.Count >= 2 || count >= names.Length)
                return snapshots;
        }
    }

    private static List<WalSnapshot> SnapshotsIn(SegmentDirectory segmentDirectory, SegmentName[] names)
    {
        using SegmentSet segments = segmentDirectory.OpenForRead(names);
        var reader = new RecordReader(segments.Items);
        List<WalSnapshot> snapshots = [];
        HardState state = default;
        while (reader.TryRead(out WalRecord record))
        {
            try
            {
                if (record.Type == RecordType.Snapshot)
                    snapshots.Add(WalSnapshot.Read(record.Data.Span));
                else if (record.Type == RecordType.State)
                    state = HardStateCodec.Read(record.Data.Span);
            }
            catch (WireFormatException e)
            {
                throw new CorruptException(record.Path, record.Offset, $"wal: {record.Type} record cannot be read: {e.Message}");
            }
        }
        snapshots.RemoveAll(snapshot => snapshot.Index > state.Commit);
        return snapshots;
    }

    /// <summary>The indexes at which the first and the last segment of a replay begin; null if a segment between them is missing.</summary>
    /// <param name="start">Index of the snapshot at which the replay begins.</param>
    public static (ulong First, ulong Last)? SegmentRange(IFileSystem files, string directory, ulong start)
    {
        SegmentName[] names = new SegmentDirectory(files, directory).List().Names;
        names = names[Math.Max(Array.FindLastIndex(names, name => name.FirstIndex <= start), 0)..];
        return names[^1].Sequence - names[0].Sequence == (ulong)names.Length - 1 ? (names[0].FirstIndex, names[^1].FirstIndex) : null;
    }

    /// <summary>The paths of the segments, oldest first.</summary>
    public static IReadOnlyList<string> Segments(IFileSystem files, string directory) =>
        [.. new SegmentDirectory(files, directory).List().Names.Select(name => Path.Combine(directory, name.ToString()))];

    /// <param name="path">Of a segment, or of the copy that a repair has left.</param>
    /// <returns>What <see cref="Keyring.Open"/> takes; null if the segment is plain.</returns>
    public static byte[]? ReadKeyHeader(IFileSystem files, string path)
    {
        _ = SegmentName.TryParse(Path.GetFileName(path), out SegmentName name);
        using var segment = new Segment(files.OpenFile(path, FileOpenMode.Read), name, path);
        var reader = new RecordReader([segment]);
        while (reader.TryRead(out WalRecord record))
        {
            if (record.Type is not (RecordType.Crc or RecordType.Metadata))
                return record.Type == RecordType.Envelope ? record.Data.ToArray() : null;
        }
        return null;
    }

    private static WalContents Read(IFileSystem files, string directory, in WalSnapshot start, bool keepsEntries, Keyring keys)
    {
        var segmentDirectory = new SegmentDirectory(files, directory);
        (SegmentName[] names, string[] ignored) = segmentDirectory.List();
        foreach (int first in segmentDirectory.StartCandidates(names, start.Index))
        {
            using SegmentSet segments = segmentDirectory.OpenForRead(names.AsSpan(first));
            var reader = new RecordReader(segments.Items);
            var replay = new LogReplay(start, keepsEntries, keys);
            replay.Run(reader);
            if (replay.HasStart)
                return Contents(replay, reader.Torn, ignored);
        }
        throw SnapshotNotFound(directory, start);
    }

    internal static WalContents Contents(LogReplay replay, TornTail? torn, string[] ignored)
    {
        return new WalContents
        {
            Metadata = replay.Metadata ?? [],
            HardState = replay.HardState,
            IsTagged = replay.Tag != StateTag.None,
            Entries = replay.Entries,
            Torn = torn,
            IgnoredFiles = ignored,
        };
    }

    internal static WalException SnapshotNotFound(string directory, in WalSnapshot start) =>
        new(WalError.SnapshotNotFound, $"wal: snapshot not found (no record of index {start.Index}, term {start.Term} in {directory})");
}
