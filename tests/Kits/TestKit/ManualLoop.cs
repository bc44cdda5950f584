using Etcd.Foundation.Threading;

namespace Etcd.TestKit;

/// <summary>A loop that runs its step only when the test says so, and an executor that has only this loop. A thread would run one step
/// when it starts, at a moment that the test cannot choose.</summary>
public sealed class ManualLoop : IExecutor, IOwnerLoop
{
    private Action? _step;
    private bool _isWoken;

    public bool HasThreads => false;

    public IOwnerLoop NewLoop(string name, Action<Exception> failed) => this;

    public void Post(IThreadPoolWorkItem work) => throw new NotSupportedException();

    IBackgroundJob IExecutor.Start(Action work) => throw new NotSupportedException();

    public void Start(Action step) => (_step, _isWoken) = (step, true);

    public void Wake() => _isWoken = true;

    public void Run()
    {
        _isWoken = false;
        _step?.Invoke();
    }

    public void RunIfWoken()
    {
        if (_isWoken)
            Run();
    }

    public void Stop() => Run();

    public void Dispose() => _step = null;
}
