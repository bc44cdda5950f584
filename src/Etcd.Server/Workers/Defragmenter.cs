using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;
using Etcd.Server.Storage;
using Etcd.Store.Backend;

namespace Etcd.Server.Workers;

/// <summary>Gives free space in the database file back to the file system: by itself when it is not needed for a while, and all of it when a
/// client asks. A loop of its own, in small steps with pauses, so that nobody waits for it.</summary>
internal sealed class Defragmenter : IDisposable
{
    // Pages of 4 KiB: half a megabyte, so that a sync of the log waits for little.
    private const int PagesPerStep = 128;

    // Of the time, when nobody waits for the result, the loop works this part.
    private const int RestPerWork = 9;

    private readonly BatchingBackend _backend;
    private readonly DiskReserve _reserve;
    private readonly MemberOptions _options;
    private readonly IMemberObserver _observer;
    private readonly TimeProvider _clock;
    private readonly Logger _log;
    private readonly CancellationToken _stopping;
    private readonly IOwnerLoop _loop;
    private readonly ITimer _pause;
    private readonly Surplus _surplus;
    private readonly Lock _lock = new();
    private List<TaskCompletionSource> _waiting = [];

    // Of the loop alone.
    private Defragmentation? _running;
    private List<TaskCompletionSource> _served = [];
    private long _began, _sizeBefore;
    private bool _isDamaged;

    public Defragmenter(BatchingBackend backend, DiskReserve reserve, MemberOptions options, IMemberObserver observer, MemberEnd end, TimeProvider clock, Logger log, CancellationToken stopping)
    {
        (_backend, _reserve, _options, _observer, _clock, _log, _stopping) = (backend, reserve, options, observer, clock, log, stopping);
        _surplus = new Surplus(options.SurplusWindow, clock);
        _loop = options.Executor.NewLoop("etcd-defragmentation", end.Fail);
        _pause = clock.CreateTimer(static loop => ((IOwnerLoop)loop!).Wake(), _loop, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public void Start() => _loop.Start(Step);

    /// <summary>Completes when nothing is left to gain.</summary>
    public Task RunAsync(CancellationToken cancellationToken)
    {
        // The loop completes it; the caller goes on elsewhere, if there are other threads.
        var done = new TaskCompletionSource(_options.Executor.HasThreads ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None);
        lock (_lock)
            _waiting.Add(done);
        _loop.Wake();
        if (_stopping.IsCancellationRequested)
            done.TrySetException(new EtcdException(EtcdError.Stopped)); // Perhaps after the last step.
        return done.Task.WaitAsync(cancellationToken);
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
        _running?.Dispose();
    }

    // With what the next commits free: without writes, nothing else would tell.
    private long FreeBytes => _backend.SizeBytes - _backend.SizeInUseBytes + _backend.PendingPageBytes;

    private bool IsSurplusWorthwhile() =>
        _options.LeastSurplusBytes > 0 && _surplus.Bytes >= Math.Max(_options.LeastSurplusBytes, _reserve.IsSpent ? 0 : _backend.SizeBytes / 4);

    private void Step()
    {
        if (_stopping.IsCancellationRequested)
        {
            TakeRequests();
            Answer(new EtcdException(EtcdError.Stopped));
            return;
        }
        if (TakeRequests())
            Begin(Defragmentation.Thorough(_backend, PagesPerStep));
        else if (_running is null && !_isDamaged && IsSurplusWorthwhile())
            Begin(Defragmentation.Quick(_backend, PagesPerStep, FreeBytes - _surplus.Bytes));
        if (_running is null)
            return;
        long began = _clock.GetTimestamp();
        if (TryStep())
            _pause.Change(_clock.GetElapsedTime(began) * (_served.Count > 0 ? 1 : RestPerWork), Timeout.InfiniteTimeSpan);
        else
            End();
    }

    /// <returns>True if there are requests that the present run, if there is one, would not satisfy.</returns>
    private bool TakeRequests()
    {
        bool isServing = _served.Count > 0;
        lock (_lock)
        {
            _served.AddRange(_waiting);
            _waiting = [];
        }
        return !isServing && _served.Count > 0;
    }

    private void Begin(Defragmentation next)
    {
        _running?.Dispose();
        _running = next;
        (_began, _sizeBefore) = (_clock.GetTimestamp(), _backend.SizeBytes);
        if (_served.Count == 0)
            return;
        _observer.Began(MemberWork.Defragmentation);
        _log.Info("starting defragment", ("current-db-size-bytes", _sizeBefore), ("current-db-size-in-use-bytes", _backend.SizeInUseBytes));
    }

    /// <returns>False if the run is over.</returns>
    private bool TryStep()
    {
        try
        {
            return _running!.Step();
        }
        catch (CorruptException damage)
        {
            _isDamaged = true; // Whoever needs the page will meet it; there is no use in looking at it again and again.
            _log.Error("defragmentation met a damaged page; restore this member from a healthy one", LogField.Error(damage));
            Answer(damage);
        }
        catch (IOException problem)
        {
            _log.Warn("defragmentation ended early", LogField.Error(problem));
            Answer(problem);
        }
        return false;
    }

    private void End()
    {
        _running!.Dispose();
        _running = null;
        _surplus.Forget();
        TimeSpan took = _clock.GetElapsedTime(_began);
        long size = _backend.SizeBytes;
        if (_served.Count > 0)
        {
            _observer.Ended(MemberWork.Defragmentation, took);
            _log.Info("finished defragment", ("current-db-size-bytes-diff", size - _sizeBefore), ("current-db-size-bytes", size), ("took", took));
        }
        else if (size < _sizeBefore)
        {
            _log.Info("gave free space of the database back", ("current-db-size-bytes-diff", size - _sizeBefore), ("current-db-size-bytes", size), ("took", took));
        }
        Answer(null);
    }

    private void Answer(Exception? problem)
    {
        List<TaskCompletionSource> served = _served;
        _served = [];
        foreach (TaskCompletionSource done in served)
        {
            if (problem is null)
                done.TrySetResult();
            else
                done.TrySetException(problem);
        }
    }
}
