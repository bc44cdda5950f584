using Etcd.Protocol.Auth;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server.Proposals;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;
using Google.Protobuf;

namespace Etcd.Server.Tests.Clusters;

/// <summary>What the server proposes without a client works while authentication is on: nobody is logged in then.</summary>
public sealed class OwnRequestsTests
{
    private static readonly Identity s_root = new("root", ulong.MaxValue);

    /// <summary>Each makes the server propose such a request, and returns when it has taken effect.</summary>
    private static readonly Dictionary<string, Func<Task>> s_rows = new(StringComparer.Ordinal)
    {
        [nameof(RequestKind.LeaseRevoke)] = ExpiredLease_TakesItsKeysAsync,
        [nameof(RequestKind.LeaseCheckpoint)] = Renewal_ResetsTheCheckpointAsync,
        [nameof(RequestKind.Compaction)] = AutoCompaction_CompactsAsync,
        [nameof(RequestKind.Alarm)] = FullDatabase_RaisesAnAlarmAsync,
        [nameof(RequestKind.ClusterVersionSet)] = LastOldMemberIsReplaced_RaisesTheVersionAsync,
        [nameof(RequestKind.ClusterMemberAttrSet)] = Restart_PublishesTheNameAsync,
        [nameof(RequestKind.DowngradeInfoSet)] = Downgrade_IsRecordedAsync,
        ["v2 SYNC"] = ExpiredV2Key_GoesAsync,
        ["v2 PUT"] = Restart_AmongOldMembers_PublishesTheNameAsync,
    };

    public static TheoryData<string> Rows => [.. s_rows.Keys];

    [Theory]
    [MemberData(nameof(Rows))]
    public Task WithAuthentication_Works(string request) => s_rows[request]();

    [Fact]
    public void EveryKind_HasARow() =>
        Assert.Empty(Proposer.OwnKinds.Select(static kind => kind.ToString()).Except(s_rows.Keys));

    private static async Task ExpiredLease_TakesItsKeysAsync()
    {
        await using TestCluster cluster = await StartAsync();
        Member member = cluster["a"];
        long before = member.Kv.CurrentRevision;
        await DoAsync(member, RequestKind.LeaseGrant, new LeaseGrantRequest { ID = 7, TTL = 1 });
        await DoAsync(member, RequestKind.Put, new PutRequest { Key = ByteString.CopyFromUtf8("k"), Lease = 7 });
        await Wait.UntilAsync(() => member.Leases.KeysOf(7) is null, "the lease never ends");
        // The revision of the deletion is published after the lease has gone.
        await Wait.UntilAsync(() => member.Kv.CurrentRevision == before + 2, "the key stays");
    }

    private static async Task Renewal_ResetsTheCheckpointAsync()
    {
        await using TestCluster cluster = await StartAsync();
        Member member = cluster["a"];
        await DoAsync(member, RequestKind.LeaseGrant, new LeaseGrantRequest { ID = 7, TTL = 1000 });
        await DoAsync(member, RequestKind.LeaseCheckpoint, new LeaseCheckpointRequest { Checkpoints = { new LeaseCheckpoint { ID = 7, RemainingTTL = 10 } } });
        ulong applied = member.AppliedIndex;
        Assert.Equal(1000, await member.RenewLeaseAsync(7, CancellationToken.None));
        // Another member may lead and answer first.
        await Wait.UntilAsync(() => member.AppliedIndex > applied, "the lease was renewed without a new checkpoint");
    }

    private static async Task AutoCompaction_CompactsAsync()
    {
        await using TestCluster cluster = await StartAsync(static options => options with { AutoCompactionPeriod = TimeSpan.FromSeconds(1) });
        Member member = cluster["a"];
        await PutAsync(member, "k");
        await PutAsync(member, "k");
        await Wait.UntilAsync(() => member.Kv.CompactedRevision > 1, "nothing is compacted");
    }

    private static async Task FullDatabase_RaisesAnAlarmAsync()
    {
        await using TestCluster cluster = await StartAsync(static options => options with { Backend = new BackendOptions { QuotaBackendBytes = 1 } });
        await Assert.ThrowsAsync<EtcdException>(() => PutAsync(cluster["a"], "k"));
        await Wait.UntilAsync(() => cluster["a"].Alarms.HasNoSpace, "no alarm");
    }

    private static async Task LastOldMemberIsReplaced_RaisesTheVersionAsync()
    {
        await using TestCluster cluster = await StartAsync(static options => options with { HoldClusterVersion = false }, old: new ClusterVersion(3, 6, 0));
        Assert.Equal(new ClusterVersion(3, 6, 0), cluster["a"].Cluster.Current.Version);
        cluster.Network.Disguises = static (_, versions) => versions;
        await Wait.UntilAsync(() => cluster["a"].Cluster.Current.Version == MemberOptions.OwnVersion, "the version stays");
    }

    private static Task Restart_PublishesTheNameAsync() => RestartAsync(old: null);

    private static Task Restart_AmongOldMembers_PublishesTheNameAsync() => RestartAsync(old: new ClusterVersion(3, 4, 0));

    private static async Task RestartAsync(ClusterVersion? old)
    {
        await using TestCluster cluster = await StartAsync(old: old);
        ulong id = cluster["b"].MemberId;
        await cluster.StopAsync("b");
        Member again = await cluster.StartOneAsync("b", "", settings: static options => options with { ClientUrls = ["http://elsewhere:1"] });
        await again.Ready.WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(["http://elsewhere:1"], again.Cluster.Current.Find(id)!.ClientUrls);
    }

    private static async Task Downgrade_IsRecordedAsync()
    {
        await using TestCluster cluster = await StartAsync();
        await cluster["a"].DowngradeAsync(DowngradeRequest.Types.DowngradeAction.Enable, "3.6.0", CancellationToken.None);
        Assert.True(cluster["a"].Cluster.Current.Downgrade.Enabled);
    }

    private static async Task ExpiredV2Key_GoesAsync()
    {
        await using TestCluster cluster = await StartAsync();
        Member member = cluster["a"];
        long soon = (DateTimeOffset.UtcNow.AddSeconds(1) - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
        await member.ProposeV2Async(new Request { Method = "PUT", Path = "/1/k", Val = "v", Expiration = soon }, CancellationToken.None);
        Assert.Null(member.V2.Get("/1/k", recursive: false, 0).Error);
        await Wait.UntilAsync(() => member.V2.Get("/1/k", recursive: false, 0).Error is not null, "the key never expires");
    }

    /// <summary>Two members with authentication on.</summary>
    /// <param name="old">What member b says that it runs.</param>
    private static async Task<TestCluster> StartAsync(Func<MemberOptions, MemberOptions>? settings = null, ClusterVersion? old = null)
    {
        var cluster = new TestCluster { Settings = settings ?? (static options => options) };
        if (old is { } version)
            cluster.Network.Disguises = (_, versions) => versions with { Server = version.ToString() };
        await cluster.StartAsync("a", "b");
        await DoAsync(cluster["a"], RequestKind.AuthUserAdd, new AuthUserAddRequest { Name = "root", Options = new UserAddOptions { NoPassword = true } });
        await DoAsync(cluster["a"], RequestKind.AuthUserGrantRole, new AuthUserGrantRoleRequest { User = "root", Role = "root" });
        await DoAsync(cluster["a"], RequestKind.AuthEnable, new AuthEnableRequest());
        await Wait.UntilAsync(() => cluster.Running.Values.All(static member => member.Auth.Current.Enabled), "authentication is off");
        return cluster;
    }

    private static Task PutAsync(Member member, string key) => DoAsync(member, RequestKind.Put, new PutRequest { Key = ByteString.CopyFromUtf8(key) });

    /// <summary>As root's client.</summary>
    private static async Task DoAsync(Member member, RequestKind kind, IMessage request)
    {
        if ((await member.ProposeAsync(kind, request.ToByteArray(), s_root, CancellationToken.None)).Error is { } refusal)
            throw new EtcdException(refusal);
    }
}
