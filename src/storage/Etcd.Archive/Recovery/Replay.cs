using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;

namespace Etcd.Archive.Recovery;

/// <summary>Carries out a plan: copies a base into a file and applies the entries after it. Its memory is that of the key index and the v2
/// store, plus <see cref="BufferBytes"/>.</summary>
/// <param name="databasePath">Is overwritten, and deleted if the replay fails.</param>
public sealed class Replay(RecoveryPlan plan, IFileSystem files, string databasePath, TimeProvider clock)
{
    private readonly TimelineReader _reader = plan.Timeline.Reader;
    private bool _hasReadAhead;

    /// <summary>Also takes plain objects that follow encrypted ones.</summary>
    public bool AllowsPlain { get; init; }

    /// <summary>The objects that were read and are not encrypted.</summary>
    public long PlainObjects => Guard.Plain;

    /// <summary>Half for objects that are read ahead, half for writes that wait for their commit.</summary>
    public long BufferBytes { get; init; } = 64 << 20;

    /// <summary>Opens encrypted objects and databases. The file keeps the key of its base. A plain one gets the current key, if there
    /// is one, before any entry is applied.</summary>
    public Keyring Keys { get; init; } = Keyring.None;

    public IProgress<ArchiveProgress>? Progress { get; init; }

    public IReplayListener? Listener { get; init; }

    /// <summary>Awaited after each object, with the memory that the state takes or is about to. A member rests here, so that its clients
    /// come first.</summary>
    public Func<long, Task>? Pause { get; init; }

    /// <summary>Told of a damaged base when an older one is tried instead.</summary>
    public Action<ArchiveException>? SkippedBase { get; init; }

    /// <summary>The last segment that is applied; null until the base is open.</summary>
    public SegmentHeader? Reached { get; private set; }

    private PlainGuard Guard => field ??= new PlainGuard(plan.Timeline, AllowsPlain);

    /// <returns>The state at the planned moment, committed to the file.</returns>
    /// <exception cref="IOException">The local disk refuses.</exception>
    /// <exception cref="KeyException">The archive is encrypted, and the keys do not open it.</exception>
    public async Task<ReplayedState> RunAsync(CancellationToken cancellationToken)
    {
        ReplayedState? state = null;
        try
        {
            (BaseHeader start, byte[] v2Document) = await CopyAnyBaseAsync(cancellationToken);
            Progress?.Report(new ArchiveProgress(ArchiveStep.Index, 0, 1));
            state = Open(start, v2Document);
            if (state.Key is null && Keys.Current is not null)
                state.Encrypt();
            CheckMark(state, start.Mark, _reader.Names.Base(start.Name));
            Listener?.Began(state, cancellationToken);
            await ApplySegmentsAsync(start, state, cancellationToken);
            state.Settle(cancellationToken);
            state.Commit();
            return state;
        }
        catch
        {
            state?.Abandon();
            files.DeleteFile(databasePath);
            throw;
        }
    }

    private async Task<(BaseHeader, byte[])> CopyAnyBaseAsync(CancellationToken cancellationToken)
    {
        for (int i = 0; ; i++)
        {
            try
            {
                return (plan.Bases[i], await CopyBaseAsync(plan.Bases[i], cancellationToken));
            }
            catch (ArchiveException damage) when (damage.Error == ArchiveError.Damaged && i + 1 < plan.Bases.Count)
            {
                SkippedBase?.Invoke(damage);
            }
        }
    }

    /// <returns>The v2 document.</returns>
    private async Task<byte[]> CopyBaseAsync(BaseHeader start, CancellationToken cancellationToken)
    {
        using IFile file = files.OpenFile(databasePath, FileOpenMode.Truncate);
        files.RequireRoom(databasePath, start.DatabaseBytes);
        using var v2Document = new MemoryStream();
        var database = new BulkWriter(file, start.DatabaseBytes);
        long done = 0;
        byte[] buffer = [];
        await foreach ((string name, WholeObject<PartHeader> stored) in _reader.ReadBaseAsync(start, BufferBytes / 2, cancellationToken))
        {
            Guard.Admit(name, start, stored);
            ReadOnlyMemory<byte> part = _reader.Unpack(name, stored, Keys, ref buffer);
            int ofDatabase = (int)Math.Clamp(start.DatabaseBytes - done, 0, part.Length);
            database.Append(part.Span[..ofDatabase]);
            v2Document.Write(part.Span[ofDatabase..]);
            done += part.Length;
            await ReportAsync(ArchiveStep.Base, done, start.DatabaseBytes + start.V2Bytes, start.StateBytes + (3 * start.V2Bytes));
        }
        return v2Document.ToArray();
    }

    private ReplayedState Open(BaseHeader start, byte[] v2Document)
    {
        try
        {
            var begin = new ReplayStart(v2Document, start.MinimumLeaseSeconds, start.MaxLearners);
            return new ReplayedState(files, databasePath, begin, BufferBytes / 2, Keys, clock);
        }
        catch (CorruptException damage)
        {
            string problem = $"is a copy of a damaged database: {damage.Message}";
            throw ArchiveException.Damaged(_reader.Store, _reader.Names.Base(start.Name), problem, damage);
        }
    }

    private bool HasArrived(ReplayedState state) =>
        plan.Revision is { } revision ? state.Kv.AppliedRevision == revision : state.Index == plan.LastIndex;

    private async Task ApplySegmentsAsync(BaseHeader start, ReplayedState state, CancellationToken cancellationToken)
    {
        if (HasArrived(state))
            return;
        long anchor = start.Anchor.Sequence;
        Reached = start.Anchor;
        await foreach (WholeObject<SegmentHeader> segment in ReadSegmentsAsync(start, cancellationToken))
        {
            await ApplyAsync(segment, start, state, cancellationToken);
            Reached = segment.Header;
            await ReportAsync(ArchiveStep.Segments, segment.Header.Sequence - anchor, plan.LastSequence - anchor, state.Bytes);
            if (HasArrived(state))
                return;
            state.Settle(cancellationToken);
        }
        string end = $"ends at index {state.Index} and revision {state.Kv.AppliedRevision}, which differs from what its header says";
        throw ArchiveException.Damaged(_reader.Store, _reader.Names.Segment(plan.LastSequence), end);
    }

    private IAsyncEnumerable<WholeObject<SegmentHeader>> ReadSegmentsAsync(BaseHeader start, CancellationToken cancellationToken) =>
        _reader.ReadSegmentsAsync(
            new(start.Anchor, start.AnchorHash), start.Anchor.Sequence + 1, plan.LastSequence, plan.Timeline.Name.Id, BufferBytes / 2,
            cancellationToken);

    /// <summary>Reads all segments of the plan a second time, to learn which members the cluster has accepted.</summary>
    private async Task ReadAheadAsync(BaseHeader start, ReplayedState state, CancellationToken cancellationToken)
    {
        _hasReadAhead = true;
        byte[] buffer = [];
        await foreach (WholeObject<SegmentHeader> segment in ReadSegmentsAsync(start, cancellationToken))
        {
            string name = _reader.Names.Segment(segment.Header.Sequence);
            foreach (Entry entry in SegmentPayload.Read(segment.Header, _reader.Unpack(name, segment, Keys, ref buffer)))
                state.Additions.Read(entry);
            await (Pause?.Invoke(state.Bytes) ?? Task.CompletedTask);
        }
    }

    private async Task ApplyAsync(
        WholeObject<SegmentHeader> segment, BaseHeader start, ReplayedState state, CancellationToken cancellationToken)
    {
        SegmentHeader header = segment.Header;
        string name = _reader.Names.Segment(header.Sequence);
        Guard.Admit(name, segment);
        long unixNanoseconds = header.Mark.Time.ToUnixNanoseconds();
        byte[] buffer = []; // A new one each time, because the stores keep slices of it.
        try
        {
            foreach (Entry entry in SegmentPayload.Read(header, _reader.Unpack(name, segment, Keys, ref buffer)))
            {
                if (entry.Index <= state.Index)
                    continue;
                Invariant.Holds(entry.Index == state.Index + 1, $"entry {entry.Index} does not follow {state.Index}");
                if (!_hasReadAhead && state.IsInDoubt(entry))
                    await ReadAheadAsync(start, state, cancellationToken);
                state.Apply(entry, unixNanoseconds);
                Listener?.Applied(state, entry, header.Mark);
                if (entry.Index == header.Mark.Index)
                    CheckMark(state, header.Mark, name);
                if (HasArrived(state))
                    return;
            }
        }
        catch (Exception failure) when (failure is InvalidDataException or InvariantException)
        {
            throw ArchiveException.Damaged(_reader.Store, name, $"cannot be replayed: {failure.Message}", failure);
        }
    }

    private void CheckMark(ReplayedState state, Mark mark, string name)
    {
        if (state.Index == mark.Index && state.Kv.AppliedRevision == mark.Revision)
            return;
        throw ArchiveException.Damaged(
            _reader.Store, name,
            $"leads to revision {state.Kv.AppliedRevision} at index {state.Index}, where its writer had {mark.Revision} at {mark.Index}");
    }

    private Task ReportAsync(ArchiveStep step, long done, long total, long stateBytes)
    {
        Progress?.Report(new ArchiveProgress(step, done, total));
        return Pause?.Invoke(stateBytes) ?? Task.CompletedTask;
    }
}
