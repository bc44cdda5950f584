using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.History;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Store.Mvcc.Changes;

namespace Etcd.Server.Archiving;

/// <summary>Reads the cluster's own timeline for the member's clients (docs/adr/0094-history.md). Thread-safe.</summary>
/// <remarks>One lookup and one replay run at a time, each on a thread of its own, and users take turns. Every failure is an
/// <see cref="ArchiveException"/>.</remarks>
public sealed class ArchiveHistory
{
    private static readonly TimeSpan s_lookupLimit = TimeSpan.FromSeconds(10), s_pollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>A revision is in the archive after a second, or after three if another member takes over.</summary>
    private static readonly TimeSpan s_archivingLimit = TimeSpan.FromSeconds(4);

    private readonly Archiver _archiver;
    private readonly IObjectStore _store;
    private readonly MemberOptions _options;
    private readonly Action<Exception> _failed;
    private readonly TimeProvider _clock;
    private readonly Logger _log;
    private readonly FairTurns _lookups = new();

    internal ArchiveHistory(
        Archiver archiver, IObjectStore store, MemberOptions options, Action<Exception> failed, TimeProvider clock, Logger log) =>
        (_archiver, _store, _options, _failed, _clock, _log) = (archiver, store, options, failed, clock, log);

    internal FairTurns Replays { get; } = new();

    private SegmentHeader Head => _archiver.Head ?? throw NoTimeline();

    /// <summary>Adds the times and authors that these changes lack, as far as the archive has them.</summary>
    /// <param name="changes">A few, newest first.</param>
    public Task DescribeAsync(IReadOnlyList<FoundChange> changes, string user, CancellationToken cancellationToken) =>
        LookUpAsync(changes[0].Revision, user, async (timeline, head, limit) =>
        {
            await new ChangeLookup(timeline, head, limit).DescribeAsync(changes, _options.Keys, _archiver.ObjectBytes);
            return true;
        }, cancellationToken);

    /// <inheritdoc cref="ChangeLookup.FindAsync"/>
    public Task<(Mark? Before, Mark? After)> FindMarksAsync(DateTimeOffset time, string user, CancellationToken cancellationToken) =>
        LookUpAsync(
            revision: 0, user, (timeline, head, limit) => new ChangeLookup(timeline, head, limit).FindAsync(time), cancellationToken);

    /// <summary>Finds a time as a restore does.</summary>
    /// <returns>Null if the archive has not reached it yet.</returns>
    public Task<RecoveryPlan?> PlanAsync(DateTimeOffset time, string user, CancellationToken cancellationToken) =>
        LookUpAsync(revision: 0, user, async (_, _, limit) =>
        {
            Timeline timeline = await ReadTimelineAsync(limit);
            var planner = new RecoveryPlanner(_store, [timeline]);
            return timeline.Head.Mark.Time < time ? null : await planner.PlanAsync(new RecoveryTarget { Time = time }, limit);
        }, cancellationToken);

    /// <summary>Nothing is read before the result is asked for something.</summary>
    public HistoryReplay NewReplay(string user, CancellationToken cancellationToken) =>
        new(this, _archiver.NewReplay, _options.Keys, user,
            CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _archiver.Stopping));

    /// <summary>Returns when the running lookup and replay have ended, and lets no other begin.</summary>
    internal async Task StopAsync()
    {
        await _lookups.TakeAsync(user: "", CancellationToken.None);
        await Replays.TakeAsync(user: "", CancellationToken.None);
    }

    internal async Task<Timeline> ReadTimelineAsync(CancellationToken cancellationToken)
    {
        TimelineName name = Head.Timeline;
        return await Timeline.ReadAsync(new TimelineReader(_store, name.Number), name.Id, cancellationToken) ?? throw NoTimeline();
    }

    /// <summary>Waits briefly for a revision that has only just been made, and for a member that has only just started.</summary>
    /// <returns>The newest segment that is known then.</returns>
    internal async Task<SegmentHeader> WaitForAsync(long revision, CancellationToken cancellationToken)
    {
        long began = _clock.GetTimestamp();
        while (_archiver.Head is null && _clock.GetElapsedTime(began) < s_archivingLimit)
            await Task.Delay(s_pollInterval, _clock, cancellationToken);
        SegmentHeader head = Head;
        var reader = new TimelineReader(_store, head.Timeline.Number);
        while (head.Mark.Revision < revision && _clock.GetElapsedTime(began) < s_archivingLimit)
        {
            if (await reader.FindHeaderAsync(head.Sequence + 1, head.Timeline.Id, cancellationToken) is { } next)
                head = next.Header;
            else
                await Task.Delay(s_pollInterval, _clock, cancellationToken);
        }
        return head;
    }

    /// <summary>Runs a job on a new thread. Whatever it finds in the archive, it does not stop the member.</summary>
    internal async Task<T> RunAsync<T>(Func<Task<T>> job)
    {
        var ended = new TaskCompletionSource<Task<T>>();
        _ = new JobThread(_options.Executor, "etcd-archive-read", _failed)
            .RunAsync(async () => ended.SetResult(await Task.WhenAny(StartAsync())));
        try
        {
            return await await ended.Task;
        }
        catch (KeyException failure)
        {
            throw new ArchiveException(ArchiveError.Unavailable, failure.Message, failure.Fix, failure);
        }
        catch (Exception failure) when (failure is IOException or InvalidDataException or CorruptException or InvariantException)
        {
            throw new ArchiveException(ArchiveError.Unavailable, failure.Message, "`etcdctl doctor` shows what is wrong", failure);
        }

        async Task<T> StartAsync() => await job();
    }

    /// <summary>Only root is told the cause of a failure, because it names the archive.</summary>
    public void Log(ArchiveException failure, string user) =>
        _log.Warn("could not read the archive for a client", ("user", user), ("error", failure.Message));

    private static ArchiveException NoTimeline() => new(
        ArchiveError.Unavailable, "this member has not found its cluster's timeline in the archive",
        "try again in a minute; `etcdctl archive status` shows the cause");

    /// <param name="revision">It waits briefly until the archive has this one.</param>
    private async Task<T> LookUpAsync<T>(
        long revision, string user, Func<Timeline, SegmentHeader, CancellationToken, Task<T>> look, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(s_lookupLimit, _clock);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _archiver.Stopping, timeout.Token);
        try
        {
            SegmentHeader head = await WaitForAsync(revision, limit.Token);
            await _lookups.TakeAsync(user, limit.Token);
            try
            {
                Timeline? known = _archiver.Timeline is { Bases.Count: > 0 } read && read.Name == head.Timeline ? read : null;
                return await RunAsync(async () => await look(known ?? await ReadTimelineAsync(limit.Token), head, limit.Token));
            }
            finally
            {
                _lookups.Release();
            }
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            throw new ArchiveException(
                ArchiveError.Unavailable, $"the archive did not respond within {s_lookupLimit.TotalSeconds:0} s",
                "try again; `etcdctl archive status` shows whether it is available");
        }
    }
}
