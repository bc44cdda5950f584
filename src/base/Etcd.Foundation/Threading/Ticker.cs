using System.Diagnostics;

namespace Etcd.Foundation.Threading;

/// <summary>A timer with a thread of its own. The framework's timers fire on the thread pool, where they wait behind requests.</summary>
/// <remarks>The thread is a <see cref="Carrier"/> of brief work, so a tick for an idle raft loop wakes no second thread.</remarks>
internal sealed class Ticker : IDisposable
{
    private readonly ManualResetEventSlim _stopping = new(initialState: false, spinCount: 0);
    private readonly Thread _thread;

    public Ticker(string name, TimeSpan interval, Action tick)
    {
        _thread = new Thread(() => Run(interval, tick)) { Name = name, IsBackground = true };
        _thread.Start();
    }

    /// <summary>Returns when the last tick has ended.</summary>
    public void Dispose()
    {
        ThreadRules.AssertMayJoin("a ticker is stopped");
        _stopping.Set();
        _thread.Join();
    }

    private void Run(TimeSpan interval, Action tick)
    {
        using ThreadRules.Scope role = ThreadRules.Enter(ThreadRole.Tick);
        long started = Stopwatch.GetTimestamp();
        for (TimeSpan due = interval; !_stopping.Wait(MillisecondsUntil(due));)
        {
            Carrier.Kept kept = Carrier.Begin(mayBlock: false);
            tick();
            Carrier.End(kept);
            // Ticks that a paused process has missed are dropped: a burst of them would look like an election timeout.
            TimeSpan now = Stopwatch.GetElapsedTime(started);
            due = due + interval > now ? due + interval : now + interval;
        }

        int MillisecondsUntil(TimeSpan due) => (int)Math.Max(0, Math.Ceiling((due - Stopwatch.GetElapsedTime(started)).TotalMilliseconds));
    }
}
