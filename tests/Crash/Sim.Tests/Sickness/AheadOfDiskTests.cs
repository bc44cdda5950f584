using Etcd.Foundation.FailPoints;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Mutations;

namespace Etcd.Simulation.Tests.Sickness;

/// <summary>A member whose disk is slow or hangs serves what the others have saved.</summary>
public sealed class AheadOfDiskTests
{
    private static readonly TimeSpan s_forEver = TimeSpan.FromHours(1);

    [Fact]
    public void Follower_ItsDiskHangs_ServesFarBeyondTheLeadersWindow()
    {
        var cluster = new LoadedCluster();
        cluster.Followers[0].Delays.StallDisk(s_forEver);

        cluster.Load(seconds: Tier.IsLong ? 60 : 4, rate: 167);

        cluster.AssertQuickAt(cluster.Members);
        cluster.AssertEachPutAppliedOnce();
    }

    [Fact]
    public void Follower_WithTheSwitchOff_WaitsForItsDisk()
    {
        var cluster = new LoadedCluster(static (_, options) => options with { ServesAheadOfDisk = false });
        SimMember hung = cluster.Followers[0];
        hung.Delays.StallDisk(s_forEver);

        cluster.Load(9);

        Assert.NotEmpty(cluster.Failures);
        Assert.All(cluster.Failures, failure => Assert.StartsWith(hung.Name, failure, StringComparison.Ordinal));
    }

    [Fact]
    public void Follower_ItsDiskHangs_OutlastsANewLeaderAndLostAppends()
    {
        var cluster = new LoadedCluster();
        (SimMember hung, SimMember next) = (cluster.Followers[0], cluster.Followers[1]);
        hung.Delays.StallDisk(s_forEver);
        cluster.Load(1);

        cluster.MoveLeaderTo(next);
        cluster.AssertQuickAt(cluster.Members);
        cluster.Network.Loss = 1000;
        cluster.Load(1);
        cluster.Network.Loss = 0;
        cluster.Load(1);

        cluster.AssertQuickAt(cluster.Members);
    }

    [Fact]
    public void Follower_AtTheEndOfItsMemory_WaitsAndHoldsNoMore()
    {
        const long Budget = 1 << 20;
        var cluster = new LoadedCluster(static (_, options) => options with { LogBudget = static () => Budget, MaxRequestBytes = 1 << 10 });
        SimMember hung = cluster.Followers[0];
        hung.Delays.StallDisk(s_forEver);

        cluster.Load(seconds: 5, rate: 100);

        Assert.True(hung.Running!.AppliedIndex < cluster.Leader.Running!.AppliedIndex - 500, "it has not stopped");
        Assert.InRange(hung.Running.LogBytes, Budget / 8, Budget);
    }

    [Fact]
    public void Follower_LosesPowerAheadOfItsDisk_CatchesUp()
    {
        var cluster = new LoadedCluster();
        SimMember hung = cluster.Followers[0];
        hung.Delays.StallDisk(s_forEver);
        cluster.AssertQuickAt(hung);

        hung.CutPower();

        cluster.AssertEachPutAppliedOnce();
    }

    [Fact]
    public void Founder_LosesPowerBeforeItHasSavedALeadersEntry_IsNotTakenForWiped()
    {
        var cluster = new LoadedCluster(beforeBoot: static machine => machine.IsWanted = machine.Number == 0);
        SimMember hung = cluster.Members[0];
        hung.Delays.StallDisk(s_forEver);
        foreach (SimMember other in cluster.Members.Skip(1))
        {
            other.IsWanted = true;
            other.Boot(TimeSpan.Zero);
        }
        cluster.Idle(10);

        hung.CutPower();

        cluster.AssertEachPutAppliedOnce();
        Assert.True(hung.Running!.IsReady);
    }

    /// <summary>The disk has other entries at the applied indexes, so their number alone must not let the database commit.</summary>
    [Fact]
    public void FormerLeader_AheadOfEntriesThatWereReplaced_CommitsOnlyWithTheNewOnes() => CutPowerAheadOfReplacedEntries();

    /// <summary>Random seeds are too unlikely to reach this planted bug.</summary>
    [Fact]
    public void FormerLeader_ThatTrustsTheIndexOfItsLog_IsFound()
    {
        Planted.Choose(nameof(PlantedBug.DatabaseTrustsIndexOfLog));
        try
        {
            Assert.ThrowsAny<Xunit.Sdk.XunitException>(CutPowerAheadOfReplacedEntries);
        }
        finally
        {
            Planted.Choose(null);
        }
    }

    /// <summary>The damaged member would stop for its repair, and leave no quorum.</summary>
    [Fact]
    public void Follower_AheadOfItsDisk_DoesNotTellADamagedMemberThatItIsSound()
    {
        var cluster = new LoadedCluster();
        SimMember hung = cluster.Followers[0];
        hung.Delays.StallDisk(s_forEver);
        cluster.Load(1);
        Task? condition = null;

        hung.Process!.Soon("ask", () => condition = hung.Running!.PeerAnswers.ConditionAsync(CancellationToken.None).AsTask());
        cluster.Idle(8);

        Assert.Equal(TaskStatus.Faulted, condition?.Status);
    }

    [Fact]
    public void TwoOfThree_TheirDisksHang_NothingIsAcknowledged()
    {
        var cluster = new LoadedCluster();
        foreach (SimMember follower in cluster.Followers)
            follower.Delays.StallDisk(TimeSpan.FromSeconds(4));

        cluster.Load(3);

        Assert.All(cluster.Members, static machine => Assert.Equal(1, machine.Running!.Kv.CurrentRevision));
        cluster.AssertEachPutAppliedOnce();
    }

    [Fact]
    public void Writes_OverALinkThatLosesMessages_AreAppliedOnceAndNoneFails()
    {
        var cluster = new LoadedCluster();
        cluster.Network.Loss = 300;

        cluster.Load(seconds: 10, rate: 20);

        cluster.AssertEachPutAppliedOnce();
    }

    [Fact]
    public void Writes_WhileAllMessagesAreLostForAMoment_AreAppliedOnceAndNoneFails()
    {
        var cluster = new LoadedCluster();
        cluster.Load(1);
        cluster.Network.Loss = 10_000;

        cluster.Load(0.7);

        cluster.AssertEachPutAppliedOnce();
    }

    private static void CutPowerAheadOfReplacedEntries()
    {
        var cluster = new LoadedCluster();
        (SimMember former, SimMember[] others) = (cluster.Leader, cluster.Followers);
        foreach (SimMember other in others)
            cluster.Cut(former, other);
        for (int i = 0; i < 50; i++)
            cluster.Call(former);
        cluster.Idle(8);
        former.Delays.StallLog(s_forEver);
        cluster.Network.MendAll();
        cluster.Call(others[0]);
        cluster.Idle(6);
        Assert.Equal(2, former.Running!.Kv.CurrentRevision);

        former.CutPower();
        former.Boot(TimeSpan.Zero);
        cluster.Idle(5);

        Assert.All(cluster.Members, static machine => Assert.Equal(2, machine.Running!.Kv.CurrentRevision));
    }
}
