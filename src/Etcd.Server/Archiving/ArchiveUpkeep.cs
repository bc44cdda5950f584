using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Writing;
using Etcd.Foundation.Logging;

namespace Etcd.Server.Archiving;

/// <summary>The archive's slow jobs: every member reads what the archive holds, and the writer takes bases, deletes what has expired and
/// runs proofs. <see cref="KeepBasesAsync"/> and <see cref="ProveAsync"/> have a thread each, and share only immutable values.</summary>
/// <param name="readHead">The last segment that is known to be this cluster's; null before the first.</param>
internal sealed class ArchiveUpkeep(
    IObjectStore store, ArchiveSource source, SegmentWriter segments, BaseUpload bases, Func<ProofRun> newProof,
    Func<Hashed<SegmentHeader>?> readHead, MemberOptions options, TimeProvider clock, Logger log, CancellationToken stopping)
{
    private static readonly TimeSpan s_jobInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_firstRead = TimeSpan.FromSeconds(1), s_longestRead = TimeSpan.FromMinutes(1);

    private readonly JobHealth _reading = new("read the archive", TimeSpan.FromSeconds(5), clock, log);
    private readonly JobHealth _basing = new("archive a base", TimeSpan.FromMinutes(5), clock, log);
    private readonly JobHealth _pruning = new("delete old objects of the archive", TimeSpan.FromHours(1), clock, log);
    private readonly JobHealth _proving = new("run the archive's proof", TimeSpan.FromHours(1), clock, log);
    private volatile Timeline? _timeline;
    private int _proofs;
    private long _allEncryptedSince;
    private string? _prunedUpTo;

    /// <summary>As it was last read. Any thread.</summary>
    public Timeline? Timeline => _timeline;

    public JobHealth[] Jobs => [_reading, _basing, _pruning, _proving];

    /// <summary>True also until the archive has been read. Any thread.</summary>
    public bool MayHavePlainData => _allEncryptedSince == 0 || readHead()?.Header.EncryptedSince != _allEncryptedSince;

    // Reads less and less often while nothing changes: each read is several listings, which a bucket charges for.
    public async Task KeepBasesAsync()
    {
        TimelineReader? reader = null;
        (long readAt, TimeSpan interval, (TimelineName?, long ChainStart, int Proofs) seen) = (0, TimeSpan.Zero, default);
        while (true)
        {
            await Task.Delay(s_jobInterval, clock, stopping);
            if (readHead() is not { } head || _reading.IsResting)
                continue;
            if (reader?.Number != head.Header.Timeline.Number)
                reader = new TimelineReader(store, head.Header.Timeline.Number);
            if ((head.Header.Timeline, head.Header.ChainStart, Volatile.Read(ref _proofs)) is var present && present != seen)
                (seen, interval) = (present, TimeSpan.Zero);
            bool isBaseDue = IsBaseDue(head.Header);
            if (clock.GetElapsedTime(readAt) < interval && (!isBaseDue || _basing.IsResting))
                continue;
            if (!await _reading.TryAsync(() => ReadTimelineAsync(reader, head.Header), stopping))
                continue;
            readAt = clock.GetTimestamp();
            interval = TimeSpan.FromTicks(Math.Clamp(2 * interval.Ticks, s_firstRead.Ticks, s_longestRead.Ticks));
            if (await TakeBaseIfDueAsync(reader))
                interval = TimeSpan.Zero;
            await PruneAsync();
        }
    }

    public async Task ProveAsync()
    {
        // What was read before the last proof ended does not show it.
        for (Timeline? outdated = null; ;)
        {
            await Task.Delay(s_jobInterval, clock, stopping);
            if (_timeline is not { } timeline || timeline == outdated || readHead() is not { } head)
                continue;
            if (!ArchiveSchedule.IsProofDue(timeline, head.Header, options.Archive) || HasOtherKeys(timeline))
            {
                _proving.Clear();
            }
            else if (segments.IsWriter && !_proving.IsResting && await _proving.TryAsync(newProof().RunAsync, stopping))
            {
                outdated = _timeline;
                Interlocked.Increment(ref _proofs);
            }
        }
    }

    private async Task ReadTimelineAsync(TimelineReader reader, SegmentHeader head)
    {
        _timeline = await Timeline.ReadAsync(reader, head.Timeline.Id, stopping);
        if (!options.Keys.IsEmpty && MayHavePlainData && _timeline is { } read && await PlainData.IsGoneAsync(read, stopping))
            _allEncryptedSince = read.Head.EncryptedSince!.Value;
    }

    private bool HasOtherKeys(Timeline timeline) => ArchiveSchedule.HasOtherKeys(timeline, source.Rooms.Backend.Key);

    private bool IsBaseDue(SegmentHeader head) =>
        segments.IsWriter && _timeline is { } timeline
        && (ArchiveSchedule.IsBaseDue(timeline, head, options.Archive) || HasOtherKeys(timeline));

    private async Task<bool> TakeBaseIfDueAsync(TimelineReader reader)
    {
        Hashed<SegmentHeader> head = readHead()!;
        if (!IsBaseDue(head.Header))
        {
            _basing.Clear();
            return false;
        }
        return !_basing.IsResting && await _basing.TryAsync(
            async () =>
            {
                Proof? proof = ArchiveSchedule.LastBase(_timeline, head.Header) is null ? null : _timeline!.LastProof;
                await bases.RunAsync(head, proof, stopping);
                await ReadTimelineAsync(reader, head.Header);
            },
            stopping);
    }

    private async Task PruneAsync()
    {
        if (!segments.IsWriter || options.Archive.Retention <= TimeSpan.Zero || _timeline is not { } timeline)
        {
            _pruning.Clear();
        }
        else if (!_pruning.IsResting)
        {
            var retention = new Retention(timeline, options.Archive.Retention);
            await _pruning.TryAsync(async () => _prunedUpTo = await retention.RunAsync(_prunedUpTo, stopping), stopping);
        }
    }
}
