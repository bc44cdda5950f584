using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Server.Applying;
using Etcd.Server.Repairing;
using Etcd.Store;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc;

namespace Etcd.Server.Workers;

/// <summary>Removes compacted revisions from the database, in batches with pauses between them. A loop of its own.</summary>
internal sealed class CompactionWorker : IDisposable
{
    private static readonly TimeSpan s_shortestPause = TimeSpan.FromMilliseconds(1);

    private readonly MvccStore _store;
    private readonly ApplyInbox _apply;
    private readonly BatchingBackend _backend;
    private readonly DamageReports _damage;
    private readonly MemberOptions _options;
    private readonly IMemberObserver _observer;
    private readonly WorkMeter _meter;
    private readonly TimeProvider _clock;
    private readonly Logger _log;
    private readonly CancellationToken _stopping;
    private readonly IOwnerLoop _loop;
    private readonly Pause _pause;
    private long? _began;

    public CompactionWorker(
        StoreRooms rooms, DamageReports damage, ApplyInbox apply, MemberOptions options, IMemberObserver observer, WorkMeter meter,
        MemberEnd end, TimeProvider clock, Logger log, CancellationToken stopping)
    {
        _damage = damage;
        (_store, _apply, _backend, _options, _observer, _meter, _clock, _log, _stopping) = (rooms.Mvcc, apply, rooms.Backend, options, observer, meter, clock, log, stopping);
        _loop = options.Executor.NewLoop("etcd-compaction", end.Fail);
        _pause = new Pause(_loop, clock);
    }

    public void Start()
    {
        _store.CompactionArrived = _loop.Wake;
        _loop.Start(Step);
        _loop.Wake();
    }

    /// <summary>Looks whether there is something to remove.</summary>
    public void Look()
    {
        if (_store.HasCompactionWork)
            _loop.Wake();
    }

    public void Dispose()
    {
        _pause.Dispose();
        _loop.Dispose();
    }

    /// <summary>A slice in each step of the apply loop until all is done: writes come between the slices, but need not come at all.</summary>
    private void CompactIndexSoon()
    {
        if (!_store.HasIndexWork)
        {
            Look();
            return;
        }
        _apply.Commands.Add(() =>
        {
            _store.Publish();
            CompactIndexSoon();
        });
    }

    /// <summary>Finds the pause after a batch. By default it is no longer than the batch, which leaves writers half of the time.</summary>
    internal static TimeSpan FindPause(MemberOptions options, TimeSpan batchTime) => options.IsCompactionSleepGiven
        ? options.CompactionSleepInterval
        : TimeSpan.FromTicks(Math.Clamp(batchTime.Ticks, s_shortestPause.Ticks, options.CompactionSleepInterval.Ticks));

    private void Step()
    {
        if (_stopping.IsCancellationRequested || _pause.IsOn || !_store.HasCompactionWork)
            return;
        // It would meet the damage again and again. The member goes on voting until its repair.
        if (_damage.First is not null)
            return;
        // The index follows batch by batch: its backlog would be memory that only a long collection frees. A defragmentation goes first.
        if (_store.HasIndexWork || _backend.KeepsRecords)
            return;
        long batchBegan = _clock.GetTimestamp();
        _began ??= batchBegan;
        bool more = false;
        _meter.Measure(MemberWork.CompactionBatch, () => more = _store.CompactionStep());
        CompactIndexSoon();
        if (more)
        {
            _pause.Begin(FindPause(_options, _clock.GetElapsedTime(batchBegan)));
            return;
        }
        TimeSpan took = _clock.GetElapsedTime(_began.Value);
        _began = null;
        _observer.Ended(MemberWork.Compaction, took);
        _log.Info(
            "finished scheduled compaction",
            ("compact-revision", _store.CompactedRevision), ("took", took), ("current-db-size-bytes", _backend.SizeBytes), ("current-db-size-in-use-bytes", _backend.SizeInUseBytes));
    }
}
