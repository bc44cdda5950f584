using Etcd.Protocol.Errors;
using Etcd.Protocol.Leases;
using Etcd.Server.Leases;
using Etcd.Store.Backend;
using Etcd.Store.Lease;
using Etcd.TestKit.Disks;

namespace Etcd.Server.Tests.Leases;

public sealed class LeaseCallsTests : IDisposable
{
    private const long Lease = 7, TtlSeconds = 3;

    private readonly BatchingBackend _backend = BatchingBackend.Open(new CrashDisk(1), "/db", new BackendOptions(), TimeProvider.System);
    private readonly Lessor _leases;
    private TimeSpan _now = TimeSpan.FromSeconds(100);

    public LeaseCallsTests()
    {
        _leases = new Lessor(_backend, new LessorOptions());
        _leases.Promote(_now, TimeSpan.Zero);
        Assert.Null(_leases.Grant(Lease, TtlSeconds, _now, out _));
        _now += TimeSpan.FromSeconds(2);
    }

    public void Dispose() => _backend.Dispose();

    [Fact]
    public async Task Renew_QuorumConfirmsTheLeader_StartsTheLeaseOver()
    {
        Assert.Equal(TtlSeconds, await Calls(static _ => ValueTask.CompletedTask).RenewHereAsync(Lease, CancellationToken.None));
        Assert.NotNull(_leases.TimeToLive(Lease, withKeys: false, _now + TimeSpan.FromSeconds(2)));
    }

    // A leader that was paused for longer than an election: its successor counts the lease by its own clock.
    [Fact]
    public async Task Renew_NobodyConfirmsTheLeader_PromisesNothing()
    {
        LeaseCalls calls = Calls(static _ => ValueTask.FromException(new EtcdException(EtcdError.Timeout)));
        await Assert.ThrowsAsync<EtcdException>(async () => await calls.RenewHereAsync(Lease, CancellationToken.None));
        Assert.Null(_leases.TimeToLive(Lease, withKeys: false, _now + TimeSpan.FromSeconds(2)));
    }

    [Theory]
    [InlineData(0, true, LeaseOutcome.Found, LeaseOutcome.NotFound)]
    [InlineData(0, false, LeaseOutcome.NotLeader, LeaseOutcome.NotLeader)]
    [InlineData(TtlSeconds, true, LeaseOutcome.AskAlone, LeaseOutcome.NotFound)]
    public async Task Batch_RenewsOnlyALiveLeaseOfAConfirmedLeader(long laterSeconds, bool leads, LeaseOutcome known, LeaseOutcome unknown)
    {
        _now += TimeSpan.FromSeconds(laterSeconds);
        LeaseCalls calls = Calls(_ => leads ? ValueTask.CompletedTask : ValueTask.FromException(new EtcdException(EtcdError.Timeout)));
        LeaseCall[] renewals = [new() { Id = Lease, Renews = true }, new() { Id = Lease + 1, Renews = true }];

        LeaseBatchResponse response = await calls.BatchHereAsync(new() { Calls = { renewals } }, CancellationToken.None);

        Assert.Equal([known, unknown], response.Results.Select(static result => result.Outcome));
        Assert.Equal(known == LeaseOutcome.Found, _leases.TimeToLive(Lease, withKeys: false, _now + TimeSpan.FromSeconds(2)) is not null);
    }

    private LeaseCalls Calls(Func<CancellationToken, ValueTask> confirmLeader) => new(
        1, _leases, cluster: null!, knownLeader: null!, forwarding: null!,
        proposer: null!, confirmLeader, () => _now, TimeProvider.System, patience: TimeSpan.Zero);
}
