using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Store.Mvcc;

namespace Etcd.Server.Workers;

/// <summary>The background loop that catches up watchers that started at a past revision or fell behind.</summary>
internal sealed class WatcherWorker : IDisposable
{
    private readonly MvccStore _store;
    private readonly CancellationToken _stopping;
    private readonly IOwnerLoop _loop;

    public WatcherWorker(MvccStore store, MemberOptions options, MemberEnd end, Logger log, CancellationToken stopping)
    {
        (_store, _stopping) = (store, stopping);
        _loop = options.Executor.NewLoop("etcd-watchers", end.Fail);
        new WatchTrace(log).Follow(store.Watches);
    }

    public void Start()
    {
        _store.Watches.WorkArrived = _loop.Wake;
        _loop.Start(Step);
    }

    /// <summary>Wakes the loop if any watcher is behind.</summary>
    public void Look()
    {
        if (_store.Watches.SlowWatcherCount > 0)
            _loop.Wake();
    }

    public void Dispose() => _loop.Dispose();

    private void Step()
    {
        while (!_stopping.IsCancellationRequested && _store.Watches.CatchUpStep())
        {
        }
    }
}
