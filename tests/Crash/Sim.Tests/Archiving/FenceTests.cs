using Etcd.Archive.Forks;
using Etcd.Archive.Format;
using Etcd.Encryption;
using Etcd.Foundation.Health;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Cluster;
using Etcd.Store.Apply;
using Etcd.Store.Auth;

namespace Etcd.Simulation.Tests.Archiving;

/// <summary>What a fence stops in a running member. <see cref="ForkTests"/> has whole sites.</summary>
public sealed class FenceTests
{
    private readonly ArchivingCluster _cluster = new(1);

    private SimMember Only => _cluster.Members[0];

    private bool IsFenced => Only.Running!.Health.Run().Single(static result => result.Check == "archive-fence").Level == Severity.Error;

    [Fact]
    public void Fence_StopsChangesRenewalsAndQuorumReads()
    {
        Fence("f1");
        RequestKind[] changes =
        [
            RequestKind.Put, RequestKind.DeleteRange, RequestKind.Txn, RequestKind.Compaction, RequestKind.LeaseGrant,
            RequestKind.LeaseRevoke, RequestKind.AuthUserAdd, RequestKind.AuthRoleDelete, RequestKind.AuthDisable,
        ];

        Assert.All(changes, kind => Assert.Equal(EtcdError.Fenced, Propose(kind)));
        AssertRejected(() => _cluster.Call(Only, static member => member.RenewLeaseAsync(1, default).AsTask()));
        AssertRejected(() => ProposeV2("PUT"));
        Assert.All([RequestKind.Alarm, RequestKind.AuthRoleList, RequestKind.AuthStatus], kind => Assert.Null(Propose(kind)));
        AssertRejected(() => ProposeV2("QGET"));

        static void AssertRejected(Action call) => Assert.Equal(EtcdError.Fenced, Assert.Throws<EtcdException>(call).Error);
    }

    [Fact]
    public void Fence_WithoutTheArchivesUrl_StaysUntilItIsLifted()
    {
        Fence("f1");
        Only.Options.Archive.Store = null;
        Restart();
        Assert.True(IsFenced);
        Assert.Equal((true, false, false), (Unfence(), IsFenced, Unfence()));
    }

    [Fact]
    public void Fence_SeenWithoutAQuorum_OutlastsARestartWithoutTheArchive()
    {
        var cluster = new ArchivingCluster();
        cluster.Kill();
        WriteFence(cluster, "f1");
        cluster.Members[0].Boot(TimeSpan.Zero);
        cluster.Idle(5);
        cluster.Kill();
        cluster.Bucket.IsUnreachable = static (_, _) => true;

        cluster.Boot();
        cluster.Idle(10);

        Assert.Equal(3, cluster.Statuses.Count(static status => status.Fence is not null));
        cluster.Call(cluster.Members[1], static member => member.UnfenceAsync(default));
        cluster.Kill();
        cluster.Boot();
        cluster.Idle(10);
        Assert.Equal(3, cluster.Statuses.Count(static status => status.Fence is null));
    }

    [Fact]
    public void Successor_ThatSignalledToTheOldCluster_IsNotItsOwnRival()
    {
        _cluster.Kill();
        var restored = new ArchivingCluster(1, static (_, options) => options with { InitialClusterToken = "new" }, _cluster);
        restored.Kill();
        (Claim.Restored with { After = Claim.CodeOfFenced(_cluster.Timeline.Name) }).Write(restored.Members[0].Disk, "/data/member");
        restored.Boot();
        _cluster.Boot();
        _cluster.Write(20);
        Assert.NotNull(restored.Statuses.Single().Fork);

        Fence("f1");

        for (int second = 0; second < 90; second++)
        {
            restored.Idle(1);
            Assert.DoesNotContain("runs without a timeline", restored.Statuses.Single().Fork?.Message, StringComparison.Ordinal);
        }
        Assert.Equal((2, null), (restored.Statuses.Single().Timeline, restored.Statuses.Single().Fork));
    }

    [Fact]
    public void Unfence_ContinuesTheArchive_AndOnlyANewFenceCountsAgain()
    {
        Fence("f1");
        IReadOnlyList<string> objects = _cluster.Bucket.Objects.Names;
        _cluster.Idle(20);
        Assert.Equal(objects, _cluster.Bucket.Objects.Names);
        Unfence();
        _cluster.Write(2);
        _cluster.AssertWholeAndCurrent();
        Fence("f1");
        Assert.False(IsFenced);
        Fence("f2");
        Assert.True(IsFenced);
    }

    [Fact]
    public void InvalidFence_IsReported_AndStopsNothing()
    {
        _cluster.Bucket.Objects[new ObjectNames(1).Fence] = [1, 2, 3];
        Restart();
        _cluster.Write(2);
        Assert.False(IsFenced);
        Assert.NotNull(_cluster.Statuses.Single().IgnoredFence);
        _cluster.AssertWholeAndCurrent();
    }

    [Fact]
    public void Start_ArchiveUnreachable_ServesAfterFiveSeconds()
    {
        _cluster.Bucket.IsUnreachable = static (_, _) => true;
        Restart();
        Assert.False(Only.Running!.IsReady);
        _cluster.Idle(2.5);
        Assert.True(Only.Running.IsReady);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void ClusterWithoutAClaim_IsFenced_OnlyIfItHasTheSameId(bool isSame)
    {
        Fence("f1");
        _cluster.Kill();
        var other = new ArchivingCluster(1, (_, options) => isSame ? options : options with { InitialClusterToken = "other" }, _cluster);
        other.Write(1);
        Assert.Equal(isSame, other.Revision == 0);
        Assert.Equal(isSame, other.Statuses.Single().Fence is not null);
        Assert.Null(other.Statuses.Single().IgnoredFence);
    }

    private static void WriteFence(ArchivingCluster cluster, string id) =>
        Fences.WriteAsync(cluster.Timeline, id, "d", Keyring.None, default).GetAwaiter().GetResult();

    private void Fence(string id)
    {
        WriteFence(_cluster, id);
        Restart();
    }

    private void Restart()
    {
        _cluster.Kill();
        _cluster.Boot();
        _cluster.Idle(3);
    }

    private bool Unfence() => _cluster.Call(Only, static member => member.UnfenceAsync(default));

    private EtcdError? Propose(RequestKind kind) =>
        _cluster.Call(Only, member => member.ProposeAsync(kind, default, Identity.None, default).AsTask()).Error;

    private void ProposeV2(string method) =>
        _cluster.Call(Only, member => member.ProposeV2Async(new Request { Method = method, Path = "/1/k" }, default).AsTask());
}
