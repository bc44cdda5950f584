using Etcd.Foundation.Threading;
using Etcd.TestKit;

namespace Etcd.Foundation.Tests.Threading;

/// <summary>The hand-overs that have no lock, and that the simulator replaces or cannot interrupt.</summary>
[CollectionDefinition(nameof(RaceTests), DisableParallelization = true)]
[Collection(nameof(RaceTests))]
public sealed class RaceTests
{
    [Fact]
    public void PinCount_ReadersBesideThePublisher_FreeItOnceAndAfterTheLastRead() => Race.Run(
        static () => new Pinned(), static pinned => pinned.Check(), subjects: 200,
        ("read", static pinned => pinned.Read()), ("read too", static pinned => pinned.Read()),
        ("replace", static pinned => pinned.Replace()));

    [Fact]
    public void WakeSignal_SetBesideAWait_LeavesNoItemInTheQueue() => Race.Run(
        static () => new Consumer(), static consumer => consumer.Check(), subjects: 200,
        ("add", static consumer => consumer.Add()), ("add too", static consumer => consumer.Add()),
        ("consume", static consumer => consumer.Start()), ("close", static consumer => consumer.Close()));

    [Fact]
    public void OwnerThread_WokenAndCarried_TakesAllWorkInStepsThatDoNotOverlap() => Race.Run(
        static () => new Owner(), static owner => owner.Check(), subjects: 8,
        ("wake", static owner => owner.Execute()),
        ("carry", static owner => Carrier.Run(owner)), ("carry too", static owner => Carrier.Run(owner)));

    private sealed class Pinned
    {
        private PinCount _pins = new();
        private int _frees;
        private bool _isReplaced, _wasReadWhenFree;

        public void Read()
        {
            if (!_pins.TryPin())
                return;
            _wasReadWhenFree |= Volatile.Read(ref _frees) > 0;
            Unpin();
        }

        public void Replace()
        {
            if (!_isReplaced)
                Unpin();
            _isReplaced = true;
        }

        public void Check() => Assert.Equal((_isReplaced ? 1 : 0, false), (_frees, _wasReadWhenFree));

        private void Unpin() => Interlocked.Add(ref _frees, _pins.Unpin() ? 1 : 0);
    }

    private sealed class Consumer
    {
        private readonly WakeSignal _signal = new();
        private readonly BatchQueue<int> _queue;
        private Task? _consuming;
        private int _untaken;

        public Consumer() => _queue = new BatchQueue<int>(_signal.Set);

        public void Add() => Interlocked.Add(ref _untaken, _queue.Add(1) ? 1 : 0);

        public void Close() => _queue.Close();

        public void Start() => _consuming ??= ConsumeAsync();

        public void Check()
        {
            Start();
            Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref _untaken) == 0, Wait.Limit), "a wake-up was lost");
        }

        private async Task ConsumeAsync()
        {
            while (true)
            {
                await _signal.WaitAsync();
                Interlocked.Add(ref _untaken, -_queue.TakeAll().Count);
            }
        }
    }

    private sealed class Owner : IThreadPoolWorkItem, IDisposable
    {
        private readonly OwnerThread _thread;
        private Exception? _failure;
        private int _work, _steps;

        public Owner()
        {
            _thread = new OwnerThread("owner", failure => _failure = failure);
            _thread.Start(Step);
        }

        public void Execute()
        {
            Interlocked.Increment(ref _work);
            _thread.WakeOrCarry(isBrief: true);
        }

        public void Check()
        {
            Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref _work) == 0 || _failure is not null, Wait.Limit), "a wake-up was lost");
            Dispose();
            Assert.Null(_failure);
        }

        public void Dispose() => _thread.Dispose();

        private void Step()
        {
            Assert.Equal(1, Interlocked.Increment(ref _steps));
            Interlocked.Exchange(ref _work, 0);
            Thread.SpinWait(200);
            Interlocked.Decrement(ref _steps);
        }
    }
}
