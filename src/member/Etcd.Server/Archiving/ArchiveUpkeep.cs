using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Writing;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;

namespace Etcd.Server.Archiving;

/// <summary>The archive's slow jobs: every member reads what the archive holds, and the writer takes bases, deletes what has expired and
/// runs proofs. <see cref="KeepBasesAsync"/> and <see cref="ProveAsync"/> have a thread each, and share only immutable values.</summary>
/// <param name="readHead">The last segment that is known to be this cluster's; null before the first.</param>
internal sealed class ArchiveUpkeep(
    ArchiveSurvey survey, ArchiveSource source, SegmentWriter segments, BaseUpload bases, ForkWatch forks, Func<ProofRun> newProof,
    Func<Hashed<SegmentHeader>?> readHead, MemberOptions options, TimeProvider clock, Logger log, CancellationToken stopping)
{
    private static readonly TimeSpan s_jobInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_firstRead = TimeSpan.FromSeconds(1), s_longestRead = TimeSpan.FromMinutes(1);

    /// <summary>For a member that does not write, and waits for nothing.</summary>
    private static readonly TimeSpan s_followersRead = TimeSpan.FromMinutes(5);

    private readonly JobHealth _reading = new("read the archive", TimeSpan.FromSeconds(5), clock, log);
    private readonly JobHealth _checking = new("check the archive's history", TimeSpan.FromMinutes(1), clock, log);
    private readonly JobHealth _basing = new("archive a base", TimeSpan.FromMinutes(5), clock, log);
    private readonly JobHealth _pruning = new("delete old objects of the archive", TimeSpan.FromHours(1), clock, log);
    private readonly JobHealth _proving = new("run the archive's proof", TimeSpan.FromHours(1), clock, log);
    private readonly JobHealth _settingUp = new("archive the CAs and settings", TimeSpan.FromSeconds(5), clock, log);
    private readonly JobHealth _noting = new("note the retention in the archive", TimeSpan.FromSeconds(5), clock, log);
    private TimelineName? _notedIn;
    private int _proofs;
    private string? _prunedUpTo;

    public JobHealth[] Jobs => [_reading, _checking, _basing, _pruning, _proving, _settingUp, _noting];

    // Reads less and less often while nothing changes: each read is several listings, which a bucket charges for.
    public async Task KeepBasesAsync()
    {
        (long readAt, TimeSpan interval, (TimelineName?, long ChainStart, ulong Writer, int Proofs) seen) = (0, TimeSpan.Zero, default);
        while (true)
        {
            await clock.DelayAligned(s_jobInterval, stopping);
            if (readHead() is not { } head || _reading.IsResting)
                continue;
            var present = (head.Header.Timeline, head.Header.ChainStart, head.Header.WriterId, Volatile.Read(ref _proofs));
            if (present != seen)
                (seen, interval) = (present, TimeSpan.Zero);
            bool isUrgent = (IsBaseDue(head.Header) && !_basing.IsResting) || _checking is { Problem: not null, IsResting: false };
            if (clock.GetElapsedTime(readAt) < interval && !isUrgent)
                continue;
            if (!await _reading.TryAsync(() => survey.ReadAsync(head.Header, stopping), stopping))
                continue;
            if (_notedIn != head.Header.Timeline && !_noting.IsResting)
                await _noting.TryAsync(() => NoteRetentionAsync(head.Header.Timeline), stopping);
            // This is a job of its own, so that an earlier timeline that cannot be read stops no base.
            if (!_checking.IsResting)
                await _checking.TryAsync(() => survey.CheckHistoryAsync(head.Header, stopping), stopping);
            readAt = clock.GetTimestamp();
            interval = TimeSpan.FromTicks(Math.Clamp(2 * interval.Ticks, s_firstRead.Ticks, LongestRead(head.Header).Ticks));
            if (await TakeBaseIfDueAsync())
                interval = TimeSpan.Zero;
            await PruneAsync();
        }
    }

    public async Task KeepSetupAsync(SetupUpload? setup)
    {
        while (setup is not null)
        {
            await clock.DelayAligned(s_jobInterval, stopping);
            if (readHead() is not { Header: var head } || head.WriterId != source.MemberId)
            {
                setup.Forget();
                _settingUp.Clear();
            }
            else if (segments.IsWriter && !_settingUp.IsResting)
            {
                await _settingUp.TryAsync(() => setup.RunAsync(head.Timeline, stopping), stopping);
            }
        }
    }

    public async Task ProveAsync()
    {
        // What was read before the last proof ended does not show it.
        Timeline? outdated = null;
        for (string? triedBase = null; ;)
        {
            await clock.DelayAligned(s_jobInterval, stopping);
            if (survey.Timeline is not { } timeline || timeline == outdated || readHead() is not { } head)
                continue;
            // A failure says nothing about a newer base, which may have other keys.
            if (timeline.Bases is [.., var last] && last.Name != triedBase)
            {
                triedBase = last.Name;
                _proving.Clear();
            }
            if (!ArchiveSchedule.IsProofDue(timeline, head.Header, options.Archive) || HasOtherKeys(timeline))
            {
                _proving.Clear();
            }
            else if (segments.IsWriter && !_proving.IsResting && await _proving.TryAsync(newProof().RunAsync, stopping))
            {
                outdated = survey.Timeline;
                Interlocked.Increment(ref _proofs);
            }
        }
    }

    /// <inheritdoc cref="ArchiveSchedule.HasOtherKeys"/>
    public bool HasOtherKeys(Timeline timeline) => ArchiveSchedule.HasOtherKeys(timeline, source.Rooms.Backend.Key);

    private TimeSpan LongestRead(SegmentHeader head) =>
        head.WriterId == source.MemberId || ArchiveSchedule.LastBase(survey.Timeline, head) is null
        || (!options.Keys.IsEmpty && survey.HasPlainData(head) != false) ? s_longestRead : s_followersRead;

    // A base is encrypted exactly if its anchor is.
    private bool IsBaseDue(SegmentHeader head) =>
        segments.IsWriter && survey.Timeline is { } timeline && (options.Keys.Current is null) == (head.EncryptedSince is null)
        && (ArchiveSchedule.IsBaseDue(timeline, head, options.Archive) || HasOtherKeys(timeline));

    private async Task<bool> TakeBaseIfDueAsync()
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
                Proof? proof = ArchiveSchedule.LastBase(survey.Timeline, head.Header) is null ? null : survey.Timeline!.LastProof;
                await bases.RunAsync(head, proof, stopping);
                await survey.ReadAsync(head.Header, stopping);
            },
            stopping);
    }

    private async Task PruneAsync()
    {
        if (!segments.IsWriter || options.Archive.Retention <= TimeSpan.Zero || survey.Timeline is not { } timeline)
        {
            _pruning.Clear();
        }
        else if (!_pruning.IsResting)
        {
            await _pruning.TryAsync(() => DeleteExpiredAsync(timeline), stopping);
        }
    }

    private async Task NoteRetentionAsync(TimelineName timeline)
    {
        await RetentionNote.Of(source.MemberId, options.Archive.Retention)
            .WriteAsync(options.Archive.Store!, new ObjectNames(timeline.Number), stopping);
        _notedIn = timeline;
    }

    /// <summary>Any member may become the writer, so it deletes only what no member is set to keep.</summary>
    private async Task DeleteExpiredAsync(Timeline timeline)
    {
        if (!new Retention(timeline, options.Archive.Retention).IsDue(_prunedUpTo))
            return;
        IEnumerable<ulong> others =
            source.Rooms.Cluster.Current.Members.Select(static member => member.Id).Where(id => id != source.MemberId);
        if (await RetentionNote.FindLongestAsync(timeline.Reader.Store, timeline.Reader.Names, others, options.Archive.Retention, stopping)
            is { } period)
        {
            _prunedUpTo = await new Retention(timeline, period) { SparesOthers = !forks.IsQuiet }.RunAsync(_prunedUpTo, stopping);
        }
    }
}
