using System.Diagnostics;
using Etcd.Protocol.Rpc;
using Etcd.Server.Leases;
using Etcd.Server.Tests.Crashes;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;
using Etcd.TestKit.Disks;
using Google.Protobuf;

namespace Etcd.Server.Tests.Leases;

public sealed class LeaseWorkerTests
{
    [Fact]
    public async Task Leases_OfManyRounds_AreAllRevoked()
    {
        await using Member member = await LoneMember.StartAsync(new CrashDisk(1));
        await member.Ready;
        ApplyResult[] granted = await Task.WhenAll(Enumerable.Range(1, 4000).Select(id =>
            member.ProposeAsync(RequestKind.LeaseGrant, new LeaseGrantRequest { ID = id, TTL = 1 }.ToByteArray(), Identity.None, CancellationToken.None).AsTask()));
        Assert.All(granted, static result => Assert.Null(result.Error));
        await Wait.UntilAsync(() => member.Leases.List().Length == 0, "leases stay");
    }

    [Fact]
    public async Task Lease_ExpiresDuringACorruptAlarm_IsRevokedOnlyWhenTheAlarmEnds()
    {
        await using Member member = await LoneMember.StartAsync(new CrashDisk(1));
        await member.Ready;
        await GrantAsync(member, ttlSeconds: 2);
        await ChangeAlarmAsync(AlarmRequest.Types.AlarmAction.Activate);
        await Task.Delay(TimeSpan.FromSeconds(2) + (3 * LeaseWorker.Interval), TestContext.Current.CancellationToken);
        Assert.Equal(0, member.Leases.Counts.Expired);

        await ChangeAlarmAsync(AlarmRequest.Types.AlarmAction.Deactivate);
        await Wait.UntilAsync(() => member.Leases.List().Length == 0, "the lease stays");

        async Task ChangeAlarmAsync(AlarmRequest.Types.AlarmAction action)
        {
            byte[] request = new AlarmRequest { Action = action, Alarm = AlarmType.Corrupt }.ToByteArray();
            Assert.Null((await member.ProposeAsync(RequestKind.Alarm, request, Identity.None, CancellationToken.None)).Error);
        }
    }

    [Fact]
    public async Task Checkpoints_AMemberGoesBackToGo_AreReset()
    {
        await using var cluster = new TestCluster
        {
            Settings = static options => options with { LeaseCheckpointInterval = TimeSpan.FromSeconds(1) },
        };
        await cluster.StartAsync("a", "b");
        await GrantAsync(cluster["a"], ttlSeconds: 1000);
        await Wait.UntilAsync(() => cluster["a"].Leases.ListCheckpoints().Count == 1, "no checkpoint is logged");

        // On this network a member asks for its peers' programs only when it starts.
        await cluster.StopAsync("a");
        await cluster.StopAsync("b");
        cluster.Network.Disguises = static (_, versions) => versions with { Features = null };
        await cluster.StartAsync("a", "b");
        await Wait.UntilAsync(() => cluster["a"].Leases.ListCheckpoints().Count == 0, "the checkpoint stays");
        Assert.Equal(1000, await cluster["a"].RenewLeaseAsync(1, CancellationToken.None));
    }

    [Fact]
    public async Task NewLeader_OfSeveralMembers_AddsTwoElectionTimeouts()
    {
        TimeSpan timeout = TimeSpan.FromSeconds(2);
        await using var cluster = new TestCluster { Settings = options => options with { ElectionTimeout = timeout } };
        await cluster.StartAsync("a", "b");
        Member old = await cluster.WaitForLeaderAsync(), next = cluster.Running.Values.Single(member => member != old);
        await GrantAsync(old, ttlSeconds: 100);

        long started = Stopwatch.GetTimestamp();
        await old.MoveLeaderAsync(next.MemberId, CancellationToken.None);
        long left = (await next.LeaseTimeToLiveAsync(1, withKeys: false, CancellationToken.None))!.Value.RemainingSeconds;
        Assert.InRange(left, (long)(100 + ((2 * timeout) - Stopwatch.GetElapsedTime(started)).TotalSeconds), 104);
    }

    private static async Task GrantAsync(Member member, long ttlSeconds)
    {
        byte[] request = new LeaseGrantRequest { ID = 1, TTL = ttlSeconds }.ToByteArray();
        Assert.Null((await member.ProposeAsync(RequestKind.LeaseGrant, request, Identity.None, CancellationToken.None)).Error);
    }
}
