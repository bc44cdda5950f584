using Etcd.Foundation.Threading;
using Etcd.TestKit;

namespace Etcd.Foundation.Tests.Threading;

public sealed class CarrierTests : IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    private readonly List<OwnerThread> _loops = [];
    private bool _isOver;

    public void Dispose()
    {
        _isOver = true;
        _loops.ForEach(static loop => loop.Dispose());
    }

    [Fact]
    public void Run_WorkWakesIdleLoops_CarriesTheBriefOneAndThenTheLastThatMayBlock()
    {
        List<string> carried = [];
        using var handedOver = new SemaphoreSlim(0);
        OwnerThread first = Idle(() => Note("first")), last = Idle(() => Note("last")), brief = Idle(() => Note("brief"));
        Carrier.Run(new Work(() =>
        {
            first.WakeOrCarry(isBrief: false);
            last.WakeOrCarry(isBrief: false);
            brief.WakeOrCarry(isBrief: true);
            carried.Add("own work");
        }));
        Assert.Equal(["own work", "brief", "last"], carried);
        Assert.True(handedOver.Wait(s_patience));

        void Note(string name)
        {
            if (IsOnALoopsThread)
                handedOver.Release();
            else
                carried.Add(name);
        }
    }

    [Fact]
    public void Suspend_DuringLongWork_LetsEarlierAndLaterWorkRunInTheMeantime()
    {
        using var done = new CountdownEvent(2);
        OwnerThread loop = Idle(() => done.Signal());
        Carrier.Run(new Work(() =>
        {
            loop.WakeOrCarry(isBrief: true);
            using (Carrier.Suspend())
            {
                Carrier.PostOrCarry(new Work(() => done.Signal()));
                Assert.True(done.Wait(s_patience));
            }
        }));
    }

    // The log's thread must never wait for the state machine's disk.
    [Fact]
    public void LoopsOwnThread_CarriesOnlyBriefWork()
    {
        using var done = new CountdownEvent(2);
        Thread? waker = null, ofBrief = null, ofBlocking = null;
        OwnerThread brief = Idle(() => Note(ref ofBrief)), blocking = Idle(() => Note(ref ofBlocking));
        Idle(() =>
        {
            waker = Thread.CurrentThread;
            brief.WakeOrCarry(isBrief: true);
            blocking.WakeOrCarry(isBrief: false);
        }).Wake();
        Assert.True(done.Wait(s_patience));
        Assert.Same(waker, ofBrief);
        Assert.NotSame(waker, ofBlocking);

        void Note(ref Thread? thread)
        {
            thread = Thread.CurrentThread;
            done.Signal();
        }
    }

    [Fact]
    public void CarriedStep_Throws_IsReportedOnceAndNoStepFollows()
    {
        int steps = 0;
        List<Exception> failures = [];
        OwnerThread loop = Idle(() => throw new InvalidOperationException($"step {++steps}"), failures.Add);
        Carrier.Run(new Work(() => loop.WakeOrCarry(isBrief: true)));
        Carrier.Run(new Work(() => loop.WakeOrCarry(isBrief: true)));
        loop.Stop();
        Assert.Equal("step 1", Assert.Single(failures).Message);
    }

    [Fact]
    public async Task Stop_DuringACarriedStep_WaitsForItAndRunsALastOne()
    {
        using SemaphoreSlim began = new(0), mayEnd = new(0);
        List<bool> steps = [];
        OwnerThread loop = Idle(() =>
        {
            began.Release();
            mayEnd.Wait();
            steps.Add(IsOnALoopsThread);
        });
        Task carrying = OnAThread(() => Carrier.Run(new Work(() => loop.WakeOrCarry(isBrief: false))));
        Assert.True(await began.WaitAsync(s_patience));
        Task stopping = OnAThread(loop.Stop);
        Assert.False(await began.WaitAsync(TimeSpan.FromMilliseconds(50)));
        mayEnd.Release(2);
        await Task.WhenAll(stopping, carrying).WaitAsync(s_patience);
        Assert.Equal([false, true], steps);
    }

    [Fact]
    public async Task ManyCarriers_StepsNeverOverlapAndNoWakeUpIsLost()
    {
        const int Carriers = 4, Items = 5000;
        int running = 0, overlaps = 0;
        OwnerThread? loop = null;
        var queue = new BatchQueue<SemaphoreSlim>(() => loop!.WakeOrCarry(isBrief: false));
        loop = Idle(() =>
        {
            if (Interlocked.Increment(ref running) > 1)
                overlaps++;
            queue.TakeAll().ForEach(static taken => taken.Release());
            Interlocked.Decrement(ref running);
        });
        await Task.WhenAll(Enumerable.Range(0, Carriers).Select(_ => OnAThread(() =>
        {
            using var taken = new SemaphoreSlim(0);
            for (int i = 0; i < Items; i++)
            {
                Carrier.Run(new Work(() => queue.Add(taken)));
                Assert.True(taken.Wait(s_patience));
            }
        })));
        Assert.Equal(0, overlaps);
    }

    private static bool IsOnALoopsThread => Thread.CurrentThread.Name == "loop";

    private static Task OnAThread(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>A loop that sleeps after a first step of its own, in which it does nothing.</summary>
    private OwnerThread Idle(Action step, Action<Exception>? failed = null)
    {
        var loop = new OwnerThread("loop", failed ?? (static exception => throw exception));
        _loops.Add(loop);
        bool hasBegun = false;
        loop.Start(() =>
        {
            if (hasBegun && !_isOver)
                step();
            hasBegun = true;
        });
        Wait.Until(() => loop.IsAsleep);
        return loop;
    }

    private sealed class Work(Action action) : IThreadPoolWorkItem
    {
        public void Execute() => action();
    }
}
