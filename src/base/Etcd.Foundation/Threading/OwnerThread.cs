namespace Etcd.Foundation.Threading;

/// <summary>A thread that owns some state: it runs its step whenever it is woken, until it is stopped.</summary>
/// <remarks>A step takes all work that waits. A wake-up during a step leads to one more step, so none is lost. While the thread sleeps, a
/// <see cref="Carrier"/> may run one step in its place. Steps never overlap.</remarks>
public sealed class OwnerThread : IOwnerLoop, IThreadPoolWorkItem
{
    private const int Running = 0, Woken = 1, Asleep = 2;

    private readonly Action<Exception> _failed;
    private readonly AutoResetEvent _event = new(initialState: false);
    private readonly Thread _thread;
    private Action _step = static () => { };
    private int _state;
    private volatile bool _stopping, _hasFailed;

    /// <param name="name">Shows in debuggers and in crash reports.</param>
    /// <param name="failed">Called once, on the thread of a step that throws; no further step runs.</param>
    public OwnerThread(string name, Action<Exception> failed)
    {
        _failed = failed;
        _thread = new Thread(Run) { Name = name, IsBackground = true };
    }

    internal bool IsAsleep => Volatile.Read(ref _state) == Asleep;

    public void Start(Action step)
    {
        _step = step;
        _thread.Start();
    }

    /// <summary>Makes the thread run (another) step. Callable from any thread; costs a system call only if it sleeps.</summary>
    public void Wake()
    {
        if (Interlocked.Exchange(ref _state, Woken) == Asleep)
            _event.Set();
    }

    public void WakeOrCarry(bool isBrief)
    {
        if (!IsAsleep || !Carrier.TryKeep(this, isBrief))
            Wake();
    }

    /// <summary>Runs a last step for what still waits, then ends the thread and waits for its end.</summary>
    public void Stop()
    {
        ThreadRules.AssertMayJoin("a loop is stopped");
        _stopping = true;
        Wake();
        if (_thread.IsAlive && Thread.CurrentThread != _thread)
            _thread.Join();
    }

    public void Dispose()
    {
        Stop();
        _event.Dispose();
    }

    /// <summary>A carrier runs one step. The loop's own thread takes over if more work comes in the meantime.</summary>
    void IThreadPoolWorkItem.Execute()
    {
        if (Interlocked.CompareExchange(ref _state, Running, Asleep) != Asleep)
        {
            Wake();
            return;
        }
        Step();
        if (_hasFailed || Interlocked.CompareExchange(ref _state, Asleep, Running) != Running)
            _event.Set();
    }

    private void Run()
    {
        while (!_hasFailed)
        {
            // This overwrites a wake-up, so everything that a waker has written must be read after it: that takes a full fence.
            Interlocked.Exchange(ref _state, Running);
            if (_stopping)
            {
                Step();
                return;
            }
            Carrier.Kept kept = Carrier.Begin(mayBlock: false);
            Step();
            if (Volatile.Read(ref _state) != Running)
                Carrier.HandOver(); // This loop has work of its own.
            Carrier.End(kept);
            if (!_hasFailed && Interlocked.CompareExchange(ref _state, Asleep, Running) == Running)
                _event.WaitOne();
        }
    }

    private void Step()
    {
        try
        {
            _step();
        }
        catch (Exception exception)
        {
            _hasFailed = true;
            _failed(exception);
        }
    }
}
