using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Files;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Raft;
using Etcd.Wal.Indexing;
using Etcd.Wal.Records;
using Etcd.Wal.Segments;

namespace Etcd.Wal;

/// <summary>The member's log on disk, open for appending: what <see cref="Save"/> returned for survives a crash.</summary>
/// <remarks>Thread-safe; calls run one after the other and block while the disk works. After one failed write or sync every later call
/// throws <see cref="WalFailedException"/> and nothing is retried: the kernel may have dropped the pages that it could not write, so the
/// member must stop and start again from what is on disk.</remarks>
public sealed class WriteAheadLog : IDisposable
{
    // Larger batches go to the file in pieces, so that the buffer stays small.
    private static int WriteBytes => Limit.Of(1024 * 1024, least: 512);

    // Writes up to this size gain more from blocks that were written before than writing them twice costs. It is their running mean that
    // counts, or one small write among large ones would have the next 256 KB written twice.
    private const int SmallWriteBytes = 12 * 1024, WritesInMean = 8;

    private static int ZeroedBytes => Limit.Of(256 * 1024, least: 4096);

    private readonly Lock _gate = new();
    private readonly StateOwner _owner = new(ThreadRole.Log, "the write-ahead log");
    private readonly IFileSystem _files;
    private readonly string _directory;
    private readonly WalOptions _options;
    private readonly byte[] _metadata;
    private readonly SegmentSet _segments;
    private readonly SegmentPipeline _pipeline;
    private readonly RecordWriter _records;
    private readonly bool _zeroesAhead;

    // What was appended last, written or not. An entry may replace earlier ones, so the index can go back.
    private ulong _lastIndex;
    private HardState _state;
    private ulong _tag;
    // End of what was written to the tail; _records.Pending comes next.
    private long _tailOffset;
    private long _zeroedTo;
    private int _meanWriteBytes;
    private ulong _snapshotIndex, _releasedIndex;
    private WalFailedException? _failure;
    private bool _isDisposed;

    private WriteAheadLog(
        IFileSystem files, string directory, byte[] metadata, WalOptions options, SegmentSet segments, uint crc, long tailOffset)
    {
        _files = files;
        _directory = directory;
        _metadata = metadata;
        _options = options;
        _segments = segments;
        _tailOffset = tailOffset;
        _tag = options.Tag;
        _records = new RecordWriter(crc);
        _pipeline = new SegmentPipeline(files, directory, options.SegmentBytes, options.PreparesSegmentsInBackground);
        _zeroesAhead = options.ZeroesAhead && !options.NoFsync && files.OverwritesInPlace(directory);
        Dialect = options.Dialect;
    }

    /// <summary>Whose bytes the next records are written with; the owner changes it with the cluster version.</summary>
    public WireDialect Dialect { get; set; }

    /// <summary>What the next entries are encrypted with; null if they are plain.</summary>
    public DataKey? Key { get; private set; }

    /// <summary>Reads saved entries again.</summary>
    public required EntryIndex Index { get; init; }

    /// <summary>Of the entry that was saved last, or of a newer snapshot.</summary>
    public ulong LastIndex => Volatile.Read(ref _lastIndex);

    /// <summary>Of the last snapshot that was saved since the log was opened; 0 if there is none.</summary>
    public ulong SnapshotIndex => Volatile.Read(ref _snapshotIndex);

    /// <summary>Of the snapshot that <see cref="ReleaseLockTo"/> was last called for; 0 if there is none.</summary>
    public ulong ReleasedIndex => Volatile.Read(ref _releasedIndex);

    /// <summary>The index in the name of the last segment.</summary>
    public ulong TailFirstIndex
    {
        get
        {
            lock (_gate)
                return _segments.Tail.Name.FirstIndex;
        }
    }

    /// <summary>Whether a directory holds a log, i.e. any <c>*.wal</c>.</summary>
    public static bool Exists(IFileSystem files, string directory) => SegmentDirectory.HasLog(files, directory);

    /// <summary>Creates an empty log: it is there completely or not at all.</summary>
    /// <param name="files">The disk.</param>
    /// <param name="directory">Created together with its parents. One that exists stays, with all that is in it: it may be a
    /// mount point, a link, or the data directory.</param>
    /// <param name="metadata">Repeated in every segment, normally <see cref="MemberMetadata.Encode"/>.</param>
    /// <param name="options">How to write.</param>
    /// <exception cref="WalException"><see cref="WalError.AlreadyExists"/>.</exception>
    /// <exception cref="IOException">The disk refused.</exception>
    public static WriteAheadLog Create(IFileSystem files, string directory, ReadOnlySpan<byte> metadata, WalOptions options)
    {
        directory = Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));
        if (Exists(files, directory))
            throw new WalException(WalError.AlreadyExists, $"file already exists: {directory} holds a WAL");
        var name = new SegmentName(0, 0);
        IFile file = FirstSegment.Begin(files, directory, name);
        var segments = new SegmentSet();
        segments.Add(new Segment(file, name, Path.Combine(directory, name.ToString())));
        WriteAheadLog log = new(files, directory, metadata.ToArray(), options, segments, crc: 0, tailOffset: 0)
        {
            Key = options.Keys.Current,
            Index = new EntryIndex(files),
        };
        try
        {
            file.Preallocate(options.SegmentBytes);
            log.AppendHeader();
            log._records.AppendSnapshot(new WalSnapshot(0, 0));
            log.WritePending();
            log.SyncTail();
            FirstSegment.Finish(files, directory, name, file);
            log._pipeline.Prepare();
            return log;
        }
        catch
        {
            log.Dispose();
            files.DeleteDirectory(Path.Combine(directory, FirstSegment.DraftFolder));
            throw;
        }
    }

    /// <summary>Copies a log of one segment to a directory without a log, which may be on another disk: completely or not at all.</summary>
    /// <exception cref="IOException">The disk refused.</exception>
    public static void Copy(IFileSystem files, string from, string to)
    {
        SegmentName name = new SegmentDirectory(files, from).List().Names.Single();
        to = Path.TrimEndingDirectorySeparator(Path.GetFullPath(to));
        using IFile source = files.OpenFile(Path.Combine(from, name.ToString()), FileOpenMode.Read), copy = FirstSegment.Begin(files, to, name);
        copy.Preallocate(source.Length);
        byte[] piece = new byte[WriteBytes];
        for (long offset = 0, read; (read = source.Read(offset, piece)) > 0; offset += read)
        {
            if (piece.AsSpan(0, (int)read).ContainsAnyExcept((byte)0))
                copy.Write(offset, piece.AsSpan(0, (int)read));
        }
        copy.Sync();
        FirstSegment.Finish(files, to, name, copy);
    }

    /// <summary>Deletes the segments of a log, and nothing else in its directory. Durable when this returns.</summary>
    public static void Delete(IFileSystem files, string directory)
    {
        foreach (SegmentName name in new SegmentDirectory(files, directory).List().Names)
            files.DeleteFile(Path.Combine(directory, name.ToString()));
        files.SyncDirectory(directory);
    }

    /// <summary>Opens a log for appending: locks it, reads it from a snapshot on, repairs a torn tail.</summary>
    /// <param name="files">The disk.</param>
    /// <param name="directory">Where the log is.</param>
    /// <param name="start">One of <see cref="WalReader.ValidSnapshots"/>, or index and term 0 for all of it.</param>
    /// <param name="options">How to write.</param>
    /// <exception cref="WalException">No log, no such snapshot in it, or another process writes it.</exception>
    /// <exception cref="CorruptException">A record is damaged in a way that a power cut does not explain.</exception>
    /// <exception cref="IOException">The disk refused.</exception>
    public static WalRecovery Open(IFileSystem files, string directory, in WalSnapshot start, WalOptions options)
    {
        directory = Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));
        var segmentDirectory = new SegmentDirectory(files, directory);
        (SegmentName[] names, string[] ignored) = segmentDirectory.List();
        foreach (int first in segmentDirectory.StartCandidates(names, start.Index))
        {
            SegmentSet segments = segmentDirectory.OpenForWrite(names.AsSpan(first));
            WalRecovery? recovery = null;
            try
            {
                var reader = new RecordReader(segments.Items);
                var index = new EntryIndex(files);
                var replay = new LogReplay(start, keepsEntries: true, options.Keys, index);
                replay.Run(reader);
                // Compat: etcd loses this error when it opens for writing and would start without the snapshot's position.
                if (replay.HasStart)
                    recovery = Recover(files, directory, segments, reader, replay, index, ignored, options);
            }
            finally
            {
                if (recovery is null)
                    segments.Dispose();
            }
            if (recovery is not null)
                return recovery;
        }
        throw WalReader.SnapshotNotFound(directory, start);
    }

    /// <summary>Appends entries and the hard state as one batch: one write and, if it matters, one sync.</summary>
    /// <param name="state">Empty if it did not change. A new commit index alone is not synced, and may not even be written yet:
    /// losing it costs nothing.</param>
    /// <param name="entries">Ascending by one; the first may replace an entry that was saved before, but not leave a gap.</param>
    /// <exception cref="WalFailedException">The disk failed, now or earlier.</exception>
    public void Save(in HardState state, ReadOnlySpan<Entry> entries)
    {
        _owner.Assert();
        lock (_gate)
        {
            ThrowIfUnusable();
            if (entries.IsEmpty && state.IsEmpty)
                return;
            CheckContinuous(entries);
            bool mustSync = !entries.IsEmpty || state.Vote != _state.Vote || state.Term != _state.Term;
            try
            {
                AppendBatch(state, entries);
                if (_tailOffset + _records.Pending.Length >= _options.SegmentBytes)
                    Cut(_pipeline.Take, Key);
                else if (mustSync)
                    WriteAndSync();
            }
            catch (Exception e)
            {
                throw Fail(e);
            }
        }
    }

    /// <summary>Records that a snapshot exists; its file must be durable before. Synced at once.</summary>
    /// <exception cref="WalFailedException">The disk failed, now or earlier.</exception>
    public void SaveSnapshot(in WalSnapshot snapshot)
    {
        _owner.Assert();
        lock (_gate)
        {
            ThrowIfUnusable();
            try
            {
                _records.AppendSnapshot(snapshot);
                Index.Add(snapshot);
                (_lastIndex, _snapshotIndex) = (Math.Max(_lastIndex, snapshot.Index), snapshot.Index);
                WriteAndSync();
            }
            catch (Exception e)
            {
                throw Fail(e);
            }
        }
    }

    /// <summary>Whether a commit index waits for the next write.</summary>
    public bool HasPendingRecords
    {
        get
        {
            lock (_gate)
                return !_records.Pending.IsEmpty;
        }
    }

    /// <summary>Writes and syncs what is pending, e.g. a last commit index before a clean stop.</summary>
    /// <exception cref="WalFailedException">The disk failed, now or earlier.</exception>
    public void Sync()
    {
        lock (_gate)
        {
            ThrowIfUnusable();
            try
            {
                WriteAndSync();
            }
            catch (Exception e)
            {
                throw Fail(e);
            }
        }
    }

    /// <summary>Begins a segment with another key. Durable when this returns.</summary>
    /// <exception cref="WalFailedException">The disk failed, now or earlier.</exception>
    /// <exception cref="IOException">There is no room for a segment. The log goes on with the key that it has.</exception>
    public void ChangeKey(DataKey key)
    {
        lock (_gate)
        {
            ThrowIfUnusable();
            IFile next = _pipeline.Take();
            try
            {
                Cut(() => next, key);
            }
            catch (Exception e)
            {
                next.Dispose();
                throw Fail(e);
            }
        }
    }

    /// <summary>Makes sure that a start would begin at the snapshot that was saved last, so that older files may go. Its record counts only
    /// with a commit index that reaches it, which is otherwise not synced.</summary>
    /// <returns>Its index; 0 if that cannot be done yet.</returns>
    /// <exception cref="WalFailedException">The disk failed, now or earlier.</exception>
    public ulong SyncSnapshot()
    {
        lock (_gate)
        {
            Sync();
            return _state.Commit >= _snapshotIndex ? _snapshotIndex : 0;
        }
    }

    /// <summary>Unlocks the segments that a start from a snapshot at <paramref name="index"/> does not need, so that
    /// <see cref="FilePurge"/> may delete them.</summary>
    public void ReleaseLockTo(ulong index)
    {
        _owner.Assert();
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            _segments.ReleaseTo(index);
            _releasedIndex = index;
        }
    }

    /// <summary>Closes and unlocks all files. Writes nothing: call <see cref="Sync"/> first for a clean stop.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            if (_isDisposed)
                return;
            _isDisposed = true;
            _pipeline.Dispose();
            _segments.Dispose();
        }
    }

    private static WalRecovery Recover(
        IFileSystem files,
        string directory,
        SegmentSet segments,
        RecordReader reader,
        LogReplay replay,
        EntryIndex index,
        string[] ignored,
        WalOptions options)
    {
        long endOfData = TailRepair.EndOfData(segments.Tail.File, reader.EndOffset);
        // Without syncs, a power cut can leave a hole anywhere.
        if (!options.NoFsync && SyncProof.Find(segments.Tail, reader.EndOffset, endOfData, replay.HardState, replay.Tag) is { } later)
        {
            throw new CorruptException(
                segments.Tail.Path, reader.EndOffset,
                $"wal: records are missing here, and this is not a torn tail: the record at offset {later} was written after they were synced");
        }
        WalRepair? repair = null;
        DiscardedTail? discarded = null;
        if (reader.Torn is not null)
            repair = TailRepair.CutTorn(files, segments.Tail, reader.Torn, options.SegmentBytes);
        else
            discarded = TailRepair.ZeroFrom(segments.Tail, reader.EndOffset, endOfData);
        var log = new WriteAheadLog(
            files, directory, replay.Metadata ?? [], options, segments, reader.Crc, reader.EndOffset)
        {
            _state = replay.HardState,
            _tag = replay.Tag == StateTag.None ? options.Tag : replay.Tag,
            _lastIndex = replay.LastIndex,
            Key = replay.Key,
            Index = index,
        };
        // A process that was killed may have left records that only the page cache has. From here on others may be told about them.
        log.SyncTail();
        files.SyncDirectory(directory);
        log._pipeline.Prepare();
        return new WalRecovery(log, WalReader.Contents(replay, torn: null, ignored)) { Repair = repair, Discarded = discarded };
    }

    private void CheckContinuous(ReadOnlySpan<Entry> entries)
    {
        if (entries.IsEmpty)
            return;
        ulong first = entries[0].Index;
        Invariant.Holds(
            first > 0 && first <= _lastIndex + 1,
            $"WAL entry {first} leaves a gap after {_lastIndex}: the log could not be read again");
        for (int i = 1; i < entries.Length; i++)
            Invariant.Holds(entries[i].Index == first + (ulong)i, $"WAL entry {entries[i].Index} is saved where {first + (ulong)i} is due");
    }

    private void AppendBatch(in HardState state, ReadOnlySpan<Entry> entries)
    {
        WireDialect dialect = Dialect;
        Cipher.Batch? cipher = Key is null || entries.IsEmpty ? null : EntryBatch.CipherOf(Key).BeginBatch();
        while (!entries.IsEmpty)
        {
            int count = 1;
            var place = new RecordPlace(_segments.Tail.Path, _tailOffset + _records.Pending.Length, _records.Crc, Key);
            if (cipher is null)
                _records.AppendEntry(entries[0], dialect);
            else
                count = _records.AppendEncrypted(cipher, entries, dialect);
            foreach (ref readonly Entry entry in entries[..count])
                Index.Add(entry, place);
            _lastIndex = entries[count - 1].Index;
            entries = entries[count..];
            WriteIfLarge();
        }
        if (state.IsEmpty)
            return;
        _records.AppendState(state, _tag);
        _state = state;
        WriteIfLarge();
    }

    private void WriteIfLarge()
    {
        if (_records.Pending.Length >= WriteBytes)
            WritePending();
    }

    private void AppendHeader()
    {
        _records.AppendCrc();
        _records.AppendMetadata(_metadata);
        if (Key is not null)
            _records.AppendEnvelope(Key);
        if (!_state.IsEmpty)
            _records.AppendState(_state, _tag);
    }

    /// <summary>Closes the tail exactly after its last record and begins the next segment.</summary>
    private void Cut(Func<IFile> takeFile, DataKey? key)
    {
        Segment full = _segments.Tail;
        WritePending();
        if (full.File.Length > _tailOffset)
            full.File.SetLength(_tailOffset);
        SyncTail();

        var name = new SegmentName(full.Name.Sequence + 1, _lastIndex + 1);
        string path = Path.Combine(_directory, name.ToString());
        IFile file = takeFile();
        _segments.Add(new Segment(file, name, path));
        (_tailOffset, _zeroedTo, Key) = (0, 0, key);
        AppendHeader();
        WritePending();
        SyncTail(); // A segment has its final name only when its header is durable.
        _files.Rename(file.Path, path);
        _files.SyncDirectory(_directory);
        _pipeline.Prepare();
        _options.SegmentCreated?.Invoke(path);
    }

    private void WriteAndSync()
    {
        _meanWriteBytes += (_records.Pending.Length - _meanWriteBytes) / WritesInMean;
        bool isSmall = Math.Max(_records.Pending.Length, _meanWriteBytes) <= SmallWriteBytes;
        WritePending();
        if (isSmall && _tailOffset > _zeroedTo && _zeroesAhead)
            ZeroAhead();
        SyncTail();
    }

    // The first write to a preallocated block changes the file's metadata, which doubles the time of its sync.
    private void ZeroAhead()
    {
        _zeroedTo = Math.Clamp(_options.SegmentBytes, _tailOffset, _tailOffset + ZeroedBytes);
        try
        {
            _segments.Tail.File.WriteZeros(_tailOffset, (int)(_zeroedTo - _tailOffset));
        }
        catch (IOException full) when (DiskErrors.IsNoSpace(full))
        {
            // Only speed is lost. The next records say for themselves whether they have room.
        }
    }

    private void WritePending()
    {
        ReadOnlySpan<byte> pending = _records.Pending;
        if (pending.IsEmpty)
            return;
        int bytes = pending.Length;
        long started = _options.Time.GetTimestamp();
        try
        {
            WriteAtTail(pending);
        }
        catch (IOException)
        {
            RemoveHalfWritten();
            throw;
        }
        _tailOffset += bytes;
        _records.Clear();
        _options.Written?.Invoke(bytes, _options.Time.GetElapsedTime(started));
    }

    // A file system that copies on write, like btrfs, needs new blocks even inside a preallocated segment. Unlike a sync, a write
    // may be repeated.
    private void WriteAtTail(ReadOnlySpan<byte> bytes)
    {
        try
        {
            _segments.Tail.File.Write(_tailOffset, bytes);
        }
        catch (IOException full) when (DiskErrors.IsNoSpace(full) && _options.MakeRoom is not null)
        {
            _options.MakeRoom(full);
            _segments.Tail.File.Write(_tailOffset, bytes);
        }
    }

    // So that the next start need not repair, which takes room for a copy: the disk is probably full.
    private void RemoveHalfWritten()
    {
        try
        {
            _segments.Tail.File.SetLength(_tailOffset);
            SyncTail(); // Half a record that returned after a power cut could look like damage.
        }
        catch (IOException)
        {
            // The next start finds a torn record after the acknowledged ones, as after a power cut.
        }
    }

    private void SyncTail()
    {
        if (_options.NoFsync)
            return;
        long started = _options.Time.GetTimestamp();
        FailPoint.Reach("walBeforeSync");
        _segments.Tail.File.SyncData();
        FailPoint.Reach("walAfterSync");
        _options.Synced?.Invoke(_options.Time.GetElapsedTime(started));
    }

    private void ThrowIfUnusable()
    {
        ThreadRules.AssertMayBlock("the write-ahead log is written");
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        if (_failure is not null)
            throw new WalFailedException(_failure.Message, _failure.IsNoSpace, _failure);
    }

    // Whatever went wrong: half a batch may be encoded or written, so nothing may follow it.
    private WalFailedException Fail(Exception cause)
    {
        bool isNoSpace = DiskErrors.IsNoSpace(cause);
        string advice = isNoSpace ? "; the disk is full" : "";
        return _failure = new WalFailedException(
            $"writing the WAL failed in {_segments.Tail.Path} at offset {_tailOffset}{advice}: {cause.Message}", isNoSpace, cause);
    }
}
