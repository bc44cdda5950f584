using Etcd.Protocol.Raft;
using Etcd.Store.Backend;
using Etcd.TestKit;
using static Etcd.Store.Tests.Backend.BackendFixture;

namespace Etcd.Store.Tests.Backend;

public sealed class CommitLoopTests : IDisposable
{
    private static readonly TimeSpan s_short = TimeSpan.FromMilliseconds(100), s_quiet = TimeSpan.FromMilliseconds(900);

    private readonly ManualTimerClock _timer = new();
    private readonly ManualLoop _loop = new();

    public void Dispose()
    {
        _loop.Dispose();
    }

    /// <summary>Each timer that fires costs an idle member processor time.</summary>
    [Fact]
    public void Timer_NothingToCommit_RestsUntilTheNextWrite()
    {
        using BatchingBackend backend = Start(Options);
        Assert.Equal(Timeout.InfiniteTimeSpan, _timer.Due);

        backend.Apply(1, () => backend.AppendRecord(2, "v"));
        Assert.Equal(s_quiet, _timer.Due);

        _timer.Fire();
        _loop.RunIfWoken();
        Assert.Equal(0, backend.PendingOperations);
        Assert.Equal(Timeout.InfiniteTimeSpan, _timer.Due);
    }

    [Theory]
    [InlineData(999, 100, 900)]
    [InlineData(1000, 100, 100)]
    [InlineData(1, 500_000, 900)]
    [InlineData(2, 500_000, 100)]
    public void Timer_BatchOfKeys_IsLongOnlyWhileTheBatchIsSmall(int records, int bytes, int milliseconds)
    {
        using BatchingBackend backend = Start(Options);
        for (long index = 1; index <= records; index++)
            backend.Apply((ulong)index, () => backend.AppendRecord(index + 1, new string('v', bytes)));
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), _timer.Due);
    }

    [Fact]
    public void Timer_AnythingButKeysAndLeases_IsShort()
    {
        foreach (Bucket bucket in Enum.GetValues<Bucket>().Where(static bucket => bucket != Bucket.Key))
        {
            using BatchingBackend backend = Start(Options);
            backend.Apply(1, () => backend.Put(bucket, Bytes("k"), Bytes("v")));
            backend.Apply(2, () => backend.AppendRecord(2, "v"));
            Assert.Equal(bucket == Bucket.Lease ? s_quiet : s_short, _timer.Due);
        }
    }

    [Fact]
    public void Timer_NewMembership_IsShort()
    {
        using BatchingBackend backend = Start(Options);
        backend.Apply(1, () => backend.AppendRecord(2, "v"));
        backend.Apply(2, () => backend.SetConfState(new ConfState { Voters = [1] }));
        Assert.Equal(s_short, _timer.Due);
    }

    [Theory]
    [InlineData(100, 24, 100)]
    [InlineData(60_000, 24, 60_000)]
    [InlineData(0, 24, 900)]
    [InlineData(0, 4, 100)]
    public void Timer_GivenIntervalOrLittleRoomInTheQuota_IsNotTheQuietOne(int givenMilliseconds, int quotaMegabytes, int milliseconds)
    {
        using BatchingBackend backend = Start(
            new BackendOptions { BatchInterval = TimeSpan.FromMilliseconds(givenMilliseconds), QuotaBackendBytes = quotaMegabytes << 20 });
        backend.Apply(1, () => backend.AppendRecord(2, "v"));
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), _timer.Due);
    }

    [Fact]
    public void SizeInUse_AfterADeletion_FallsWithoutAnotherCommit()
    {
        using BatchingBackend backend = Start(Options);
        backend.Apply(1, () => backend.Put(Bucket.Lease, new byte[] { 1 }, new byte[300_000]));
        backend.CommitNow();

        backend.Apply(2, () => backend.Delete(Bucket.Lease, new byte[] { 1 }));
        backend.CommitNow();

        Assert.InRange(new ReadOnlyBackend(backend).SizeInUseBytes, 1, 100_000);
    }

    [Fact]
    public void Sizes_WhileABatchWaits_IncludeIt_AndDoNotFallAtItsCommit()
    {
        using BatchingBackend backend = Start(Options);
        var seen = new ReadOnlyBackend(backend);
        long before = seen.SizeInUseBytes;

        backend.Apply(1, () => backend.AppendRecord(2, new string('v', 300_000)));
        (long size, long inUse) = (seen.SizeBytes, seen.SizeInUseBytes);
        backend.CommitNow();

        Assert.InRange(inUse, before + 290_000, seen.SizeInUseBytes);
        Assert.InRange(size, inUse, seen.SizeBytes);
    }

    private BatchingBackend Start(BackendOptions options)
    {
        var backend = BatchingBackend.Open(NewDisk(), DatabasePath, options, _timer);
        backend.StartCommitLoop(_loop, saveLogUpTo: static _ => { });
        _timer.Fire(); // The first interval covers what a start has written.
        _loop.RunIfWoken();
        return backend;
    }
}
