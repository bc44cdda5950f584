using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.Wal.Records;
using Etcd.Wal.Segments;

namespace Etcd.Wal;

/// <summary>The plain log of a member that runs, read entry by entry and without a lock.</summary>
/// <remarks>It keeps the segments open, so the member may purge them meanwhile. Only uncommitted entries are held in memory.</remarks>
public sealed class RunningLog : IDisposable
{
    /// <summary>No leader has this term, so only a restore writes a snapshot in it.</summary>
    private const ulong RestoredTerm = 1;

    private readonly SegmentSet _segments;
    private readonly ulong _after;

    private RunningLog(SegmentSet segments, ulong after) => (_segments, _after) = (segments, after);

    /// <param name="after">The index before the first entry that is wanted.</param>
    /// <returns>Null if the segment with that entry is purged.</returns>
    public static RunningLog? Open(IFileSystem files, string directory, ulong after)
    {
        var folder = new SegmentDirectory(files, directory);
        try
        {
            SegmentName[] names = folder.List().Names;
            return new RunningLog(folder.OpenForRead(names.AsSpan(folder.StartCandidates(names, after + 1).First())), after);
        }
        catch (IOException missing) when (missing is FileNotFoundException or WalException)
        {
            return null;
        }
    }

    /// <summary>Whose log it is.</summary>
    /// <exception cref="WalException">There is none.</exception>
    public static MemberMetadata ReadIdentity(IFileSystem files, string directory)
    {
        var folder = new SegmentDirectory(files, directory);
        using SegmentSet last = folder.OpenForRead([folder.List().Names[^1]]);
        var reader = new RecordReader(last.Items);
        while (reader.TryRead(out WalRecord record))
        {
            if (record.Type == RecordType.Metadata)
                return MemberMetadata.Read(record.Data.Span);
        }
        throw new CorruptException(reader.Path, -1, "wal: the segment has no metadata record");
    }

    /// <summary>Reads the entries in order, without those that a later leader has replaced. It ends early where a snapshot from a leader
    /// or a restore stands for entries.</summary>
    /// <remarks>The last entries may be uncommitted, because the stored commit index lags. The caller knows how far to go.</remarks>
    /// <exception cref="CorruptException">A segment before the last one is damaged.</exception>
    public IEnumerable<Entry> Read()
    {
        var reader = new RecordReader(_segments.Items);
        List<Entry> pending = [];
        ulong next = _after + 1;
        while (TryRead(reader, out WalRecord record))
        {
            if (record.Type == RecordType.Entry && EntryCodec.Read(record.Data) is var entry)
            {
                if (entry.Index > next + (ulong)pending.Count)
                    yield break;
                int kept = entry.Index > next ? (int)(entry.Index - next) : 0;
                pending.RemoveRange(kept, pending.Count - kept);
                if (entry.Index >= next)
                    pending.Add(entry with { Data = entry.Data.ToArray() });
            }
            else if (record.Type == RecordType.State && HardStateCodec.Read(record.Data.Span) is var state && state.Commit >= next)
            {
                int committed = (int)Math.Min(state.Commit - next + 1, (ulong)pending.Count);
                for (int i = 0; i < committed; i++, next++)
                    yield return pending[i];
                pending.RemoveRange(0, committed);
            }
            else if (record.Type == RecordType.Snapshot && ReplacesEntries(WalSnapshot.Read(record.Data.Span)))
            {
                yield break;
            }
        }
        foreach (Entry entry in pending)
            yield return entry;

        bool ReplacesEntries(WalSnapshot snapshot) => snapshot.Index >= next
            ? !pending.Exists(each => (each.Index, each.Term) == (snapshot.Index, snapshot.Term))
            : snapshot.Index > _after && snapshot.Term == RestoredTerm;
    }

    public void Dispose() => _segments.Dispose();

    private bool TryRead(RecordReader reader, out WalRecord record)
    {
        try
        {
            return reader.TryRead(out record);
        }
        catch (CorruptException damage) when (damage.File == _segments.Items[^1].Path)
        {
            // An end that grows between two reads looks like damage. If it is damage, the caller misses entries that it needs.
            record = default;
            return false;
        }
    }
}
