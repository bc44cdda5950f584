using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Memory;
using Etcd.Foundation.Remedies;
using Etcd.Foundation.Threading;
using Etcd.Server.Peers;
using Etcd.Server.Workers;

namespace Etcd.Server.Archiving;

/// <summary>A member's part in the continuous backup: runs its jobs, and says how they are.</summary>
/// <remarks><code>
/// etcd-archive         a mark every second (PendingMarks); follows or extends the chain (SegmentWriter);
///                      looks for a fence and for other clusters (FenceWatch, ForkWatch)
/// etcd-archive-base    reads what the archive holds; in the writer: set-up, bases and retention (ArchiveSurvey, ArchiveUpkeep)
/// etcd-archive-proof   in the writer: proofs (ArchiveUpkeep)
/// etcd-archive-read    for a client that asks for a key's history (ArchiveHistory)
/// </code>
/// Each is a thread, so that a long job holds up no other. They share only immutable values.</remarks>
internal sealed class Archiver
{
    private static readonly TimeSpan s_stepInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>A stop waits this long for the last entries to be stored, and as long again for the jobs to end.</summary>
    private static readonly TimeSpan s_stopLimit = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan s_briefOutage = TimeSpan.FromSeconds(10);

    private static readonly Problem s_lacksKey = new(
        "the archive is encrypted and this member has no key, so it does not write there",
        "start it with the other members' --encryption-key; a cluster that has left encryption needs a new --archive-url");

    private readonly IObjectStore _store;
    private readonly UnarchivedEntries _entries;
    private readonly MemberOptions _options;
    private readonly MemberEnd _end;
    private readonly Jobs _jobs;
    private readonly TimeProvider _clock;
    private readonly Logger _log;
    private readonly CancellationTokenSource _stopping = new();
    private readonly PendingMarks _marks;
    private readonly TimelineClaim _claim;
    private readonly ChainFollower _chain;
    private readonly SegmentWriter _segments;
    private readonly BaseUpload _bases;
    private readonly SetupUpload? _setup;
    private readonly ArchiveSurvey _survey;
    private readonly ArchiveUpkeep _upkeep;
    private readonly ArchiveSource _source;
    private readonly FenceGate _gate;
    private readonly FenceWatch _fences;
    private readonly ForkWatch _forks;
    private readonly JobHealth _writing, _watching, _recording;
    private Task _writingJob = Task.CompletedTask, _allJobs = Task.CompletedTask;
    private volatile TaskCompletionSource _writerWake = new();
    private volatile bool _isFlushing;
    private volatile Position _position;
    private volatile Mark? _ahead;
    private long? _behindSince;

    private Archiver(
        IObjectStore store, ArchiveSource source, UnarchivedEntries entries, PeerQuestions peers, MemoryAccountant memory,
        FenceGate gate, IFileSystem files, MemberOptions options, MemberEnd end, Jobs jobs, TimeProvider clock, Logger log)
    {
        (_store, _entries, _options, _end, _jobs, _clock, _log) = (store, entries, options, end, jobs, clock, log);
        _position = new Position(null, null, null);
        _marks = new PendingMarks(source, clock);
        _claim = new TimelineClaim(source, entries, peers, files, options, log);
        _chain = new ChainFollower(store, _claim, clock);
        (_source, _gate) = (source, gate);
        _fences = new FenceWatch(store, source, _claim, _chain, gate, options.Keys, clock);
        _forks = new ForkWatch(store, source, _claim, _chain, clock);
        _segments = new SegmentWriter(store, source, _chain, _marks, entries, () => ObjectBytes, _fences, options.Keys, clock, log);
        _bases = new BaseUpload(store, source, _forks, files, options, () => ObjectBytes, clock, log);
        _setup = options.Archive.Setup is { } describe ? new SetupUpload(store, source, describe, options.Keys, clock) : null;
        _survey = new ArchiveSurvey(store, source.MemberId, options, clock);
        _upkeep = new ArchiveUpkeep(
            _survey, source, _segments, _bases, _forks, NewProof, () => _position.Head, options, clock, log, _stopping.Token);
        _writing = new JobHealth("write to the archive", TimeSpan.FromSeconds(2), clock, log);
        _watching = new JobHealth("look for other clusters in the archive", TimeSpan.FromSeconds(5), clock, log);
        _recording = new JobHealth("pass the fence to the other members", TimeSpan.FromSeconds(5), clock, log);
        NewReplay = (fileName, otherwise, cancellationToken) =>
            new ScratchReplay(source, memory, files, options, 4L * ObjectBytes, clock, fileName, otherwise, cancellationToken);
        History = new ArchiveHistory(this, store, options, end.Fail, clock, log);

        ProofRun NewProof() => new(store, source, () => Head!, NewReplay!, options, clock, log, _stopping.Token);
    }

    public ArchiveHistory History { get; }

    public NewScratchReplay NewReplay { get; }

    /// <summary>The last segment that was known to be this cluster's. Any thread.</summary>
    public SegmentHeader? Head => _position.Head?.Header;

    /// <inheritdoc cref="ArchiveSurvey.Timeline"/>
    public Timeline? Timeline => _survey.Timeline;

    public CancellationToken Stopping => _stopping.Token;

    /// <summary>Any thread.</summary>
    public ArchiveStatus Status
    {
        get
        {
            Position position = _position;
            SegmentHeader? head = position.Head?.Header;
            TimelineName? missing = _segments.Missing, lost = head is null ? null : _survey.LostBefore(head);
            Timeline? timeline = missing is null && _survey.Timeline is { } read && read.Name == head?.Timeline ? read : null;
            IReadOnlyList<RecoverableSpan> spans = timeline?.SpansUpTo(head!) ?? [];
            bool hasBase = head is not null && ArchiveSchedule.LastBase(timeline, head) is not null;
            JobHealth[] jobs = [_writing, _watching, .. _upkeep.Jobs];
            (Mark? ahead, Problem? fence) = (_ahead, _gate.Problem);
            long? lagsSince = ahead is not null ? null : hasBase ? position.WaitingSince : position.ChainSince;
            Problem? ofKey = _segments.LacksKey ? s_lacksKey : null;
            // An outage of the store fails the first two jobs alike.
            Problem?[] problems = [_writing.Problem ?? _watching.Problem, .. _upkeep.Jobs.Select(static job => job.Problem), ofKey];
            return new ArchiveStatus
            {
                Url = _store.Url,
                Timeline = head?.Timeline.Number ?? 0,
                TimelineId = head?.Timeline.Id ?? "",
                WriterId = head?.WriterId ?? 0,
                IsRead = timeline is not null,
                Spans = lost is not null && spans.Count > 0 ? [spans[0] with { FollowsGap = true }, .. spans.Skip(1)] : spans,
                Lag = lagsSince is { } since ? _clock.GetElapsedTime(since) : TimeSpan.Zero,
                Bases = timeline?.Bases.Count ?? 0,
                HasBaseWithPresentKeys = hasBase && _segments.IsWriter && !_upkeep.HasOtherKeys(timeline!),
                LastBaseTime = timeline?.Bases is [.., var last] ? last.Mark.Time : null,
                Retention = _options.Archive.Retention,
                ProofInterval = _options.Archive.ProofInterval,
                LastProof = timeline?.LastProof,
                Problems = [.. problems.OfType<Problem>()],
                Fork = _forks.Fork,
                Fence = fence,
                IgnoredFence = _fences.Ignored,
                Ahead = ahead,
                Loss = DescribeLoss(missing ?? lost, timeline),
                MissingKey = _survey.MissingKey,
                Versioning = _survey.Versioning,
                Setup = _setup?.Kept ?? KeptSetup.None,
                SetupIndex = _setup?.Index,
                WrittenBytes = _segments.WrittenBytes + _bases.WrittenBytes,
                Failures = jobs.Sum(static job => job.Failures),
            };
        }
    }

    /// <summary>For the other members. Any thread.</summary>
    public byte[]? OwnClaim => _claim.Current?.ToJson();

    /// <summary>Of a segment or a part. Their four buffers fit the eighth of the log's budget that is left for buffers.</summary>
    public int ObjectBytes => (int)Math.Clamp(_options.LogBudget() / 32, 1 << 10, 8 << 20);

    /// <returns>Null without <c>--archive-url</c>.</returns>
    public static Archiver? Attach(MemberParts member, FenceGate gate)
    {
        if (member.Options.Archive.Store is not { } store)
            return null;
        var entries = new UnarchivedEntries(member.Feed, member.Booted.Storage);
        var source = new ArchiveSource(
            member.Booted.MemberId, member.Booted.ClusterId, member.Booted.Rooms, member.Apply, member.Applied, member.View,
            member.DataMemory, member.Barrier.WaitAsync, member.Clock);
        var archiver = new Archiver(
            store, source, entries, member.Peers, member.Memory, gate, member.Files, member.Options, member.End, member.Jobs, member.Clock,
            member.Log.For("server/archive"));
        member.Snapshots.DelayWhile(entries.AreNeededUpTo);
        member.OnStart.Add(lifetimes =>
        {
            archiver.Start();
            lifetimes.Serving.AwaitOnStop(archiver.StopAsync);
        });
        return archiver;
    }

    /// <summary>Adds what the archive means for the member's encryption. Any thread.</summary>
    public EncryptionStatus AddTo(EncryptionStatus own) => own with
    {
        ArchiveHasPlainData = _survey.HasPlainData(_position.Head?.Header),
        Problem = own.Problem ?? (!own.IsDone && _writing.Problem is { } stuck && Status.Lag >= s_briefOutage
            ? new($"old log files stay until the archive has their entries: {stuck.Message}", stuck.Fix)
            : null),
    };

    private void Start()
    {
        _log.Info("archiving", ("url", _store.Url), ("retention", _options.Archive.Retention));
        _claim.Load();
        _gate.BeginFirstLook();
        var written = new TaskCompletionSource();
        _writingJob = written.Task;
        _allJobs = Task.WhenAll(
            Run("etcd-archive", () => Task.WhenAll(
                KeepAsync("marks", TakeMarksAsync), KeepAsync("claim", InheritClaimAsync), KeepAsync("forks", WatchForksAsync),
                WriteUntilStopAsync(written))),
            Run("etcd-archive-base", () => Task.WhenAll(
                KeepAsync("set-up", () => _upkeep.KeepSetupAsync(_setup)), KeepAsync("bases", _upkeep.KeepBasesAsync))),
            Run("etcd-archive-proof", () => KeepAsync("proof", _upkeep.ProveAsync)));
    }

    /// <summary>A job that computes for longer than the limit ends by itself later; what it reads stays mapped until then.</summary>
    private async ValueTask StopAsync()
    {
        _isFlushing = !_end.Task.IsCompleted && _writing.Problem is null;
        _writerWake.TrySetResult();
        if (_isFlushing)
            await WaitBrieflyAsync(_writingJob);
        _stopping.Cancel();
        await WaitBrieflyAsync(_allJobs);
        await WaitBrieflyAsync(History.StopAsync());
    }

    private Problem? DescribeLoss(TimelineName? vanished, Timeline? timeline)
    {
        const string Otherwise = "Otherwise this warning ends when --archive-retention has passed, or with a new --archive-url";
        if (vanished is not null)
        {
            return new(
                $"timeline {vanished.Number} of this cluster has vanished from {_store.Url}; its moments cannot be restored",
                $"check that the archive's volume is mounted on this machine, or copy the timeline back. {Otherwise}");
        }
        return timeline?.Damage is [var first, ..]
            ? new(first.Message,
                ShellLine.Of($"`etcdutl archive verify {_store.Url}` lists all damage; put the objects back. ") + Otherwise)
            : null;
    }

    private async Task WaitBrieflyAsync(Task job) =>
        await job.WaitAsync(s_stopLimit, _clock)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    private Task Run(string thread, Func<Task> jobs) => new JobThread(_options.Executor, thread, _end.Fail).RunAsync(jobs);

    private Task KeepAsync(string name, Func<Task> job) => _jobs.RunAsync($"archive {name}", _ => job(), _stopping.Token);

    private async Task TakeMarksAsync()
    {
        while (true)
        {
            Task second = _clock.DelayAligned(PendingMarks.Interval, _stopping.Token);
            await _marks.TakeAsync(confirms: true, _stopping.Token);
            _entries.ReleaseIfBroken();
            Publish();
            _writerWake.TrySetResult();
            await second;
        }
    }

    /// <summary>Also while the store is down.</summary>
    private async Task InheritClaimAsync()
    {
        while (true)
        {
            await _claim.InheritAsync(_stopping.Token);
            await _clock.DelayAligned(PendingMarks.Interval, _stopping.Token);
        }
    }

    private async Task WatchForksAsync()
    {
        while (true)
        {
            await _clock.DelayAligned(PendingMarks.Interval, _stopping.Token);
            if (!_watching.IsResting)
                await _watching.TryAsync(() => _forks.LookIfDueAsync(_gate.IsClosed, _stopping.Token), _stopping.Token);
        }
    }

    private async Task WriteUntilStopAsync(TaskCompletionSource written)
    {
        await KeepAsync("segments", WriteSegmentsAsync);
        _entries.Dispose();
        written.SetResult();
    }

    private async Task WriteSegmentsAsync()
    {
        while (!_isFlushing)
        {
            if (_writing.IsResting || !await StepAsync(isStopping: false))
                await PauseWritingAsync();
        }
        await _marks.TakeAsync(confirms: false, _stopping.Token);
        // One race may be lost to a member that stops at the same time.
        for (int idleSteps = 0; idleSteps < 2 && _chain.IsOwn && _marks.Next is not null;)
            idleSteps += await StepAsync(isStopping: true) ? 0 : 1;
    }

    /// <summary>Waits for the next step. A new mark or a stop ends the wait, so that the archive lags no more than it must. So does a
    /// burst of writes, whose entries would leave the log before the next step.</summary>
    private async Task PauseWritingAsync()
    {
        if (_segments.IsWriter)
            _entries.RingAfter(ObjectBytes / 2, () => _writerWake.TrySetResult());
        await await Task.WhenAny(_clock.DelayAligned(s_stepInterval, _stopping.Token), _writerWake.Task);
        if (_writerWake.Task.IsCompleted)
            _writerWake = new TaskCompletionSource();
    }

    private async Task<bool> StepAsync(bool isStopping)
    {
        bool hasMore = false;
        await _writing.TryAsync(async () => hasMore = await _segments.StepAsync(isStopping, _stopping.Token), _stopping.Token);
        Publish();
        if (_gate.HasUnrecorded && !_recording.IsResting && await _source.ConfirmAsync(_stopping.Token))
            await _recording.TryAsync(() => _gate.RecordAsync(_stopping.Token), _stopping.Token);
        return hasMore;
    }

    /// <summary>Finds the archive's last mark if this member has been behind it for a while, as a survivor without a quorum is.</summary>
    private Mark? FindAhead()
    {
        SegmentHeader? end = _chain.End?.Head.Header;
        bool isBehind = end is not null && _claim.Covers(end) && end.LastIndex > _source.AppliedIndex;
        _behindSince = isBehind ? _behindSince ?? _clock.GetTimestamp() : null;
        return _behindSince is { } since && _clock.GetElapsedTime(since) >= s_briefOutage ? end!.Mark : null;
    }

    private void Publish()
    {
        _ahead = FindAhead();
        Position last = _position;
        Hashed<SegmentHeader>? head = _chain.IsOwn ? _chain.End!.Head : last.Head;
        bool isNewChain = last.Head is { Header: var before }
            && (head!.Header.ChainStart != before.ChainStart || head.Header.Timeline != before.Timeline);
        bool hadBase = isNewChain && ArchiveSchedule.LastBase(_survey.Timeline, last.Head!.Header) is not null;
        long? chainSince = hadBase ? last.WaitingSince ?? _clock.GetTimestamp() : last.ChainSince ?? _marks.WaitingSince;
        if (head != last.Head || _marks.WaitingSince != last.WaitingSince)
            _position = new Position(head, _marks.WaitingSince, chainSince);
    }

    /// <param name="Head">The last segment that was known to be this cluster's.</param>
    /// <param name="WaitingSince">The timestamp of the oldest mark that the chain lacks.</param>
    /// <param name="ChainSince">The timestamp from which on nothing is recoverable as long as the head has no base. Null until the
    /// member has data, which can take minutes.</param>
    private sealed record Position(Hashed<SegmentHeader>? Head, long? WaitingSince, long? ChainSince);
}
