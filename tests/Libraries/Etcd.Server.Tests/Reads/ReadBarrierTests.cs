using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;
using Etcd.Raft;
using Etcd.Server.Loop;
using Etcd.Server.Reads;
using Etcd.TestKit;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Server.Tests.Reads;

public sealed class ReadBarrierTests
{
    private readonly LoopInbox _raft = new(static () => { }, static () => long.MaxValue);
    private readonly ReadBarrier _barrier;

    public ReadBarrierTests()
    {
        ulong lastId = 0;
        _barrier = new ReadBarrier(() => ++lastId, _raft, ThreadExecutor.Instance, TimeProvider.System);
    }

    [Fact]
    public void Readers_WhileResponsesAreSlow_GetFurtherQuestionsUpToALimit()
    {
        var clock = new FakeTimeProvider();
        ulong lastId = 0;
        var barrier = new ReadBarrier(() => ++lastId, _raft, ThreadExecutor.Instance, clock);

        Assert.Equal(2, CountQuestions(TimeSpan.Zero));
        Assert.Equal(8, CountQuestions(TimeSpan.FromMilliseconds(10)));

        int CountQuestions(TimeSpan pause)
        {
            for (int reader = 0; reader < 20; reader++, clock.Advance(pause))
            {
                _ = barrier.WaitAsync(CancellationToken.None).AsTask();
                barrier.TakeBatch();
            }
            return barrier.Asked;
        }
    }

    [Fact]
    public async Task Wait_SeveralReaders_ShareOneQuestion()
    {
        Task first = StartRead(), second = StartRead();
        Assert.Equal(1, _raft.Events.Count);
        byte[] context = _barrier.TakeBatch()!;
        Assert.Null(_barrier.TakeBatch());
        _barrier.AppliedUpTo(10);
        _barrier.IndexKnown(new ReadState(10, context));
        await Task.WhenAll(first, second).WaitAsync(Wait.Limit);
    }

    [Fact]
    public async Task Reader_BackInThePool_KeepsNoResponseAlive()
    {
        WeakReference response = await Task.Run(async () =>
        {
            Task<object> reading = ReadAsync();
            _barrier.AppliedUpTo(10);
            _barrier.IndexKnown(new ReadState(10, _barrier.TakeBatch()!));
            return new WeakReference(await reading);
        });
        // The thread that resumed the reader may have it on its stack for a moment.
        await Wait.UntilAsync(() =>
        {
            GC.Collect();
            return !response.IsAlive;
        });

        async Task<object> ReadAsync()
        {
            await _barrier.WaitAsync(CancellationToken.None);
            return new object();
        }
    }

    [Fact]
    public async Task Wait_IndexAheadOfApply_WaitsUntilApplied()
    {
        Task reader = StartRead();
        _barrier.IndexKnown(new ReadState(10, _barrier.TakeBatch()!));
        _barrier.AppliedUpTo(9);
        Assert.False(reader.IsCompleted);
        _barrier.AppliedUpTo(10);
        await reader.WaitAsync(Wait.Limit);
    }

    /// <summary>A read that starts after the question was put to raft could miss a write that was acknowledged in between.</summary>
    [Fact]
    public async Task Wait_AfterTheBatchWasTaken_JoinsTheNextOne()
    {
        Task early = StartRead();
        byte[] context = _barrier.TakeBatch()!;
        Task late = StartRead();
        Assert.Equal(2, _raft.Events.Count);
        _barrier.IndexKnown(new ReadState(0, context));
        await early.WaitAsync(Wait.Limit);
        Assert.False(late.IsCompleted);
        _barrier.IndexKnown(new ReadState(0, _barrier.TakeBatch()!));
        await late.WaitAsync(Wait.Limit);
    }

    [Fact]
    public async Task TakeUnanswered_GivesNewContexts_AndAResponseToEitherServes()
    {
        Task one = StartRead();
        byte[] first = _barrier.TakeBatch()!;
        Task other = StartRead();
        byte[] second = _barrier.TakeBatch()!;
        IReadOnlyList<byte[]> again = _barrier.TakeUnanswered();
        Assert.Equal(4, again.Append(first).Append(second).Select(Convert.ToHexString).Distinct().Count());
        _barrier.IndexKnown(new ReadState(0, first));
        _barrier.IndexKnown(new ReadState(0, again[0]));
        await one;
        Assert.Equal(1, _barrier.Asked);
        _barrier.IndexKnown(new ReadState(0, again[1]));
        await other;
    }

    [Fact]
    public async Task Cancel_OneReader_LeavesTheOthersWaiting()
    {
        using var leave = new CancellationTokenSource();
        Task leaver = _barrier.WaitAsync(leave.Token).AsTask(), stayer = StartRead();
        await leave.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => leaver);
        Assert.False(stayer.IsCompleted);
    }

    [Fact]
    public async Task Fail_ReadersInEveryState_AllEnd()
    {
        Task applying = StartRead();
        _barrier.IndexKnown(new ReadState(5, _barrier.TakeBatch()!));
        Task asked = StartRead();
        _ = _barrier.TakeBatch();
        Task gathering = StartRead();
        _barrier.Fail(EtcdError.Stopped);
        foreach (Task reader in new[] { applying, asked, gathering })
            Assert.Equal(EtcdError.Stopped, (await Assert.ThrowsAsync<EtcdException>(() => reader)).Error);
    }

    [Fact]
    public async Task RefuseOlderThan_ReadersInEveryState_EndsThoseAndLeavesTheNext()
    {
        Task applying = StartRead();
        _barrier.IndexKnown(new ReadState(5, _barrier.TakeBatch()!));
        Task asked = StartRead();
        byte[] question = _barrier.TakeBatch()!;
        Task gathering = StartRead();
        _barrier.RefuseOlderThan(TimeSpan.FromTicks(-1), EtcdError.Timeout);
        Task next = StartRead();
        foreach (Task reader in new[] { applying, asked, gathering })
            Assert.Equal(EtcdError.Timeout, (await Assert.ThrowsAsync<EtcdException>(() => reader)).Error);
        _barrier.IndexKnown(new ReadState(5, question));
        _barrier.AppliedUpTo(5);
        Assert.False(next.IsCompleted);
        _barrier.IndexKnown(new ReadState(5, _barrier.TakeBatch()!));
        await next.WaitAsync(Wait.Limit);
    }

    /// <summary>Readers go on inline, one after the other: one that is busy must not hold up those behind it.</summary>
    [Fact]
    public async Task Resume_OneReaderIsSlow_TheOthersGoOn()
    {
        using var othersAreDone = new ManualResetEventSlim();
        Task slow = ReadAsync(() => Assert.True(othersAreDone.Wait(Wait.Limit), "the others wait behind the slow one"));
        Task[] others = [.. Enumerable.Range(0, 100).Select(_ => ReadAsync(static () => { }))];
        _barrier.IndexKnown(new ReadState(0, _barrier.TakeBatch()!));
        await Task.WhenAll(others).WaitAsync(TimeSpan.FromSeconds(20));
        othersAreDone.Set();
        await slow;
    }

    private async Task ReadAsync(Action read)
    {
        await _barrier.WaitAsync(CancellationToken.None).ConfigureAwait(false);
        read();
    }

    private Task StartRead() => _barrier.WaitAsync(CancellationToken.None).AsTask();
}
