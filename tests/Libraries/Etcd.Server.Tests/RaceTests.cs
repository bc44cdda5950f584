using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;
using Etcd.Raft;
using Etcd.Server.Loop;
using Etcd.Server.Proposals;
using Etcd.Server.Reads;
using Etcd.Server.Tests.Crashes;
using Etcd.Store.Apply;
using Etcd.TestKit;

namespace Etcd.Server.Tests;

/// <summary>A call's thread, raft's loop, the apply loop and a deadline all end the same pooled request, without a lock.</summary>
[CollectionDefinition(nameof(RaceTests), DisableParallelization = true)]
[Collection(nameof(RaceTests))]
public sealed class RaceTests
{
    [Fact]
    public void Write_GetsItsOwnResultOnce_AndCountsAsCanceledOnlyIfItWasNotProposed()
    {
        var table = new ProposalTable(static _ => EtcdError.Timeout, new Unobserved(), TimeProvider.System);
        ulong lastId = 0;

        Race.Run(
            () => new Write(table, Interlocked.Increment(ref lastId)), static write => write.Check(), subjects: 100,
            ("propose", static write => write.Propose()), ("apply", static write => write.Apply()),
            ("cancel", static write => write.Cancel()), ("reject", static write => write.Reject()));

        Assert.Equal(0, table.Waiting);
    }

    [Fact]
    public void Read_EndsOnce_AndOnlyAfterWhatWasCommittedBeforeIt() => Race.Run(
        static () => new Reads(), static reads => reads.Check(), subjects: 100,
        ("read", static reads => reads.Begin()), ("ask and commit", static reads => reads.AskAndCommit()),
        ("apply", static reads => reads.Apply()), ("cancel", static reads => reads.Cancel()), ("sweep", static reads => reads.Sweep()));

    private sealed class Write : IDisposable
    {
        private readonly CancellationTokenSource _deadline = new();
        private readonly ProposalTable _table;
        private readonly ulong _id;
        private readonly Task<ApplyResult> _result;
        private volatile bool _isProposed;

        public Write(ProposalTable table, ulong id) =>
            (_table, _id, _result) = (table, id, table.Wait(id, kind: null, 0, _deadline.Token).AsTask());

        public void Propose() => _isProposed = _isProposed || _table.TryPropose(_id);

        public void Apply()
        {
            if (_isProposed)
                _table.Claim(_id, ApplyResult.Done((long)_id))?.Complete();
        }

        public void Cancel() => _deadline.Cancel();

        public void Reject() => _table.Refuse(_id, EtcdError.Stopped);

        public void Check()
        {
            Reject();
            Dispose();
            Assert.True(_result.IsCompleted, "it still waits");
            if (_result.IsCanceled)
                Assert.False(_isProposed, "its client may repeat a write that is in the log");
            else if (_result.Result.Error is null)
                Assert.Equal((long)_id, _result.Result.Revision);
        }

        public void Dispose() => _deadline.Dispose();
    }

    private sealed class Reads : IDisposable
    {
        private readonly CancellationTokenSource _deadline = new();
        private readonly List<Task<bool>> _reads = [];
        private readonly ReadBarrier _barrier;
        private ulong _lastId;
        private volatile uint _committed = 1, _applied;

        public Reads()
        {
            var raft = new LoopInbox(static () => { }, static () => long.MaxValue);
            _barrier = new ReadBarrier(() => ++_lastId, raft, ThreadExecutor.Instance, TimeProvider.System);
            _reads.Add(IsStaleAsync(_deadline.Token));
        }

        public void Begin() => _reads.Add(IsStaleAsync(CancellationToken.None));

        public void AskAndCommit()
        {
            if (_barrier.TakeBatch() is { } context)
                _barrier.IndexKnown(new ReadState(_committed++, context));
        }

        public void Apply() => _barrier.AppliedUpTo(_applied = Math.Min(_applied + 1, _committed));

        public void Cancel() => _deadline.Cancel();

        public void Sweep() => _barrier.RefuseOlderThan(TimeSpan.Zero, EtcdError.Timeout);

        public void Check()
        {
            AskAndCommit();
            _barrier.AppliedUpTo(_applied = _committed);
            Assert.True(Task.WaitAll([.. _reads], Wait.Limit), "a read still waits");
            Assert.DoesNotContain(_reads, static isStale => isStale.Result);
            Dispose();
        }

        public void Dispose() => _deadline.Dispose();

        private async Task<bool> IsStaleAsync(CancellationToken deadline)
        {
            uint committed = _committed;
            Task waiting = _barrier.WaitAsync(deadline).AsTask();
            await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return waiting.IsCompletedSuccessfully && _applied < committed;
        }
    }
}
