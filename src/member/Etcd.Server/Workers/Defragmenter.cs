using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Platform;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;
using Etcd.Server.Repairing;
using Etcd.Server.Storage;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc;

namespace Etcd.Server.Workers;

/// <summary>Gives free space in the database file back to the file system: by itself when it is not needed for a while, and all of it when a
/// client asks; then no deleted byte stays in the file. A loop of its own, in small steps, so that nobody waits for it.</summary>
internal sealed class Defragmenter : IDisposable
{
    // Pages of 4 KiB: half a megabyte, so that a sync of the log waits for little.
    private static int PagesPerStep => Limit.Of(128, least: 1);

    // Of the time, when nobody waits for the result, the loop works this part.
    private const int RestPerWork = 9;

    private static readonly TimeSpan s_wait = TimeSpan.FromMilliseconds(10);

    // Scripts compact and defragment at once, and a short compaction should be done by then. etcdctl waits 5 s for the response.
    private static readonly TimeSpan s_waitForCompaction = TimeSpan.FromSeconds(1);

    private readonly BatchingBackend _backend;
    private readonly DamageReports _damage;
    private readonly DiskReserve _reserve;
    private readonly MemberOptions _options;
    private readonly IMemberObserver _observer;
    private readonly TimeProvider _clock;
    private readonly Logger _log;
    private readonly CancellationToken _stopping;
    private readonly IOwnerLoop _loop;
    private readonly Pause _pause;
    private readonly Surplus _surplus;
    private readonly Lock _lock = new();
    private List<TaskCompletionSource> _waiting = [];
    private TaskCompletionSource? _wantedRewrite;

    // Of the loop alone.
    private IEnumerator<TimeSpan>? _running; // Each element is a step, and the pause after it.
    private List<TaskCompletionSource> _served = [];
    private TaskCompletionSource? _rewrite;
    private long _began, _sizeBefore;

    public Defragmenter(
        BatchingBackend backend, DamageReports damage, DiskReserve reserve, MemberOptions options, IMemberObserver observer, MemberEnd end,
        TimeProvider clock, Logger log, CancellationToken stopping)
    {
        _damage = damage;
        (_backend, _reserve, _options, _observer, _clock, _log, _stopping) = (backend, reserve, options, observer, clock, log, stopping);
        _surplus = new Surplus(options.SurplusWindow, clock);
        _loop = options.Executor.NewLoop("etcd-defragmentation", end.Fail);
        _pause = new Pause(_loop, clock);
    }

    public void Start() => _loop.Start(Step);

    /// <summary>Completes when the file is packed and has nothing that was deleted before the call.</summary>
    public Task RunAsync(CancellationToken cancellationToken)
    {
        // The loop completes it; the caller goes on elsewhere, if there are other threads.
        var done = new TaskCompletionSource(_options.Executor.HasThreads ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None);
        lock (_lock)
            _waiting.Add(done);
        _pause.End();
        if (_stopping.IsCancellationRequested)
            done.TrySetException(new EtcdException(EtcdError.Stopped)); // Perhaps after the last step.
        return done.Task.WaitAsync(cancellationToken);
    }

    /// <summary>Copies the database for the member itself, when nothing else is to do. One call at a time.</summary>
    /// <returns>Also completes if a client's request takes over, which may or may not make a copy.</returns>
    public Task RewriteAsync()
    {
        var done = new TaskCompletionSource();
        _wantedRewrite = done;
        _loop.Wake();
        return done.Task;
    }

    /// <summary>Called regularly: looks whether the file has more free space than writes need.</summary>
    public void Look()
    {
        _surplus.Note(FreeBytes, isUrgent: _reserve.IsSpent);
        if (IsSurplusWorthwhile())
            _loop.Wake();
    }

    public void Dispose()
    {
        _pause.Dispose();
        _loop.Dispose(); // Its last step refuses those who wait.
        try
        {
            _running?.Dispose();
        }
        catch (IOException problem)
        {
            _log.Warn("failed to delete the unfinished copy of the database; the next start does", LogField.Error(problem));
        }
    }

    // With what the next commits free: without writes, nothing else would tell.
    private long FreeBytes => _backend.SizeBytes - _backend.LiveBytes;

    private bool IsSurplusWorthwhile() =>
        _options.Backend.ShrinksAutomatically && _options.LeastSurplusBytes > 0
        && _surplus.Bytes >= Math.Max(_options.LeastSurplusBytes, _reserve.IsSpent ? 0 : _backend.SizeBytes / 4);

    private void Step()
    {
        if (_stopping.IsCancellationRequested)
        {
            TakeRequests();
            Answer(new EtcdException(EtcdError.Stopped));
            return;
        }
        if (_pause.IsOn)
            return;
        // A request that arrives during a requested run gets the next one: this one may have copied what was deleted since.
        if (_served.Count == 0 && TakeRequests())
            Begin(Clean());
        else if (_served.Count == 0 && Interlocked.Exchange(ref _wantedRewrite, null) is { } rewrite)
            Begin(Rewrite(), rewrite);
        else if (_running is null && _damage.First is null && IsSurplusWorthwhile())
            Begin(MovePages(Defragmentation.Quick(_backend, PagesPerStep, FreeBytes - _surplus.Bytes), RestPerWork));
        if (_running is null)
            return;
        if (TryStep(out Exception? failure))
            _pause.Begin(_running.Current);
        else
            End(failure);
    }

    private IEnumerable<TimeSpan> Clean()
    {
        while (MvccStore.IsCompacting(_backend) && _clock.GetElapsedTime(_began) < s_waitForCompaction)
            yield return s_wait;
        if (!HasRoomForCopy)
        {
            foreach (TimeSpan pause in MovePages(Defragmentation.Thorough(_backend, PagesPerStep), restPerWork: 0))
                yield return pause;
        }
        IOException? lackOfRoom = HasRoomForCopy ? null : NoRoomOnDisk();
        if (lackOfRoom is null)
        {
            using IEnumerator<long> steps = BeginCopy();
            while (TryCopy(steps, out lackOfRoom))
                yield return TimeSpan.Zero;
        }
        if (lackOfRoom is null)
            yield break;
        _log.Info("the database is packed in place, and its free pages are overwritten", ("reason", lackOfRoom.Message));
        if (!Os.IsUnix)
            _log.Warn("on Windows the database file keeps its size without a copy", ("cure", "make room, and defragment again"));
        foreach (TimeSpan pause in MovePages(Defragmentation.Thorough(_backend, PagesPerStep), restPerWork: 0))
            yield return pause;
        foreach (bool hasWorked in FileCleaning.Erase(_backend, FileCleaning.StepBytes))
            yield return hasWorked ? TimeSpan.Zero : s_wait;
    }

    private IEnumerable<TimeSpan> Rewrite()
    {
        using IEnumerator<long> steps = BeginCopy();
        IOException? lackOfRoom;
        while (TryCopy(steps, out lackOfRoom))
            yield return TimeSpan.Zero;
        if (lackOfRoom is not null)
            throw lackOfRoom;
    }

    private static IOException NoRoomOnDisk() => new("the disk has no room for a copy");

    private IEnumerator<long> BeginCopy() =>
        FileCleaning.RewriteWithinQuota(_backend, FileCleaning.StepBytes, () => MvccStore.IsCompacting(_backend)).GetEnumerator();

    // The copy must not take the room that the log needs for its next segment.
    private bool HasRoomForCopy => _reserve.HasFree(_backend.LiveBytes + (2 * _options.WalSegmentBytes));

    /// <param name="lackOfRoom">Why the copy gave up: the disk has filled since it began, or the database is near its quota.</param>
    private bool TryCopy(IEnumerator<long> steps, out IOException? lackOfRoom)
    {
        try
        {
            lackOfRoom = _reserve.HasFree(_options.WalSegmentBytes) ? null : NoRoomOnDisk();
            return lackOfRoom is null && steps.MoveNext();
        }
        catch (IOException failure) when (failure is NearQuotaException || DiskErrors.IsNoSpace(failure))
        {
            lackOfRoom = failure as NearQuotaException ?? NoRoomOnDisk();
            return false;
        }
    }

    private IEnumerable<TimeSpan> MovePages(Defragmentation run, int restPerWork)
    {
        using (run)
        {
            for (long began = _clock.GetTimestamp(); run.Step(); began = _clock.GetTimestamp())
                yield return _clock.GetElapsedTime(began) * restPerWork;
        }
    }

    /// <returns>True if there are any.</returns>
    private bool TakeRequests()
    {
        lock (_lock)
        {
            _served.AddRange(_waiting);
            _waiting = [];
        }
        return _served.Count > 0;
    }

    private void Begin(IEnumerable<TimeSpan> next, TaskCompletionSource? rewrite = null)
    {
        _running?.Dispose();
        _rewrite?.SetResult();
        _rewrite = rewrite;
        _running = next.GetEnumerator();
        (_began, _sizeBefore) = (_clock.GetTimestamp(), _backend.SizeBytes);
        if (_served.Count == 0)
            return;
        _observer.Began(MemberWork.Defragmentation);
        _log.Info("starting defragment", ("current-db-size-bytes", _sizeBefore), ("current-db-size-in-use-bytes", _backend.SizeInUseBytes));
    }

    /// <returns>False if the run is over.</returns>
    private bool TryStep(out Exception? failure)
    {
        failure = null;
        try
        {
            return _running!.MoveNext();
        }
        catch (CorruptException damage)
        {
            _damage.Add(damage);
            _log.Error("defragmentation met a damaged page", LogField.Error(damage));
            failure = damage;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            _log.Warn("defragmentation ended early", LogField.Error(problem));
            failure = problem;
        }
        return false;
    }

    private void End(Exception? failure)
    {
        _running!.Dispose();
        _running = null;
        _surplus.Forget();
        TimeSpan took = _clock.GetElapsedTime(_began);
        long size = _backend.SizeBytes;
        if (_served.Count > 0)
            _observer.Ended(MemberWork.Defragmentation, took);
        if (_served.Count > 0 && failure is null)
        {
            _log.Info("finished defragment", ("current-db-size-bytes-diff", size - _sizeBefore), ("current-db-size-bytes", size), ("took", took));
        }
        else if (size < _sizeBefore)
        {
            _log.Info("gave free space of the database back", ("current-db-size-bytes-diff", size - _sizeBefore), ("current-db-size-bytes", size), ("took", took));
        }
        Answer(failure);
        _loop.Wake(); // For requests that arrived meanwhile.
    }

    private void Answer(Exception? problem)
    {
        List<TaskCompletionSource> served = _rewrite is null ? _served : [.. _served, _rewrite];
        (_served, _rewrite) = ([], null);
        foreach (TaskCompletionSource done in served)
        {
            if (problem is null)
                done.TrySetResult();
            else
                done.TrySetException(problem);
        }
    }
}
