using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.Wal;
using Etcd.Wal.Records;
using Etcd.Wal.Segments;

namespace Etcdutl.Decrypt;

/// <summary>Replaces a log by one plain segment with everything that a start needs.</summary>
/// <remarks>Checksums chain the segments, so none can be rewritten by itself. The new one continues the chain, and its name says that it
/// begins at the snapshot: from its rename on, every start begins there.</remarks>
internal static class PlainLog
{
    private const int WriteBytes = 1 << 20;

    public static void Replace(IFileSystem files, string directory, in WalSnapshot start, Keyring keys)
    {
        // Opening cuts off a torn tail, which only the last segment may have.
        WalRecovery log = WriteAheadLog.Open(files, directory, start, new WalOptions { Keys = keys, PreparesSegmentsInBackground = false });
        log.Log.Dispose();
        var folder = new SegmentDirectory(files, directory);
        SegmentName[] old = folder.List().Names;
        string draft = Path.Combine(directory, SegmentPipeline.FirstName); // After a crash, no plain entry outlives the next start.
        try
        {
            using (IFile file = files.OpenFile(draft, FileOpenMode.Truncate))
                Write(file, LastCrc(folder, old[^1]), start, log.Contents);
            files.Rename(draft, Path.Combine(directory, new SegmentName(old[^1].Sequence + 1, start.Index).ToString()));
        }
        finally
        {
            files.DeleteFile(draft);
        }
        files.SyncDirectory(directory);
        foreach (SegmentName name in old)
        {
            files.DeleteFile(Path.Combine(directory, name.ToString()));
            files.SyncDirectory(directory); // Each by itself, so that a power cut leaves no gap.
        }
    }

    private static uint LastCrc(SegmentDirectory folder, SegmentName tail)
    {
        using SegmentSet segments = folder.OpenForRead([tail]);
        var reader = new RecordReader(segments.Items);
        while (reader.TryRead(out _))
        {
        }
        return reader.Crc;
    }

    private static void Write(IFile file, uint crc, in WalSnapshot start, WalContents log)
    {
        var records = new RecordWriter(crc);
        long offset = 0;
        records.AppendCrc();
        records.AppendMetadata(log.Metadata.Span);
        records.AppendSnapshot(start);
        foreach (Entry entry in log.Entries)
        {
            records.AppendEntry(entry, WireDialect.Gogo); // Every etcd reads the oldest dialect.
            if (records.Pending.Length < WriteBytes)
                continue;
            file.Write(offset, records.Pending);
            offset += records.Pending.Length;
            records.Clear();
        }
        records.AppendState(log.HardState);
        file.Write(offset, records.Pending);
        file.Sync();
    }
}
