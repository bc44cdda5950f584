using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.Server.Tests.Clusters;
using Etcd.TestKit.Cluster;
using Etcd.Wal.Snapshots;

namespace Etcd.Server.Tests.Boot;

/// <summary>Go's etcd after 3.7 sends snapshots without a v2 document.</summary>
public sealed class SnapshotWithoutDocumentTests
{
    [Fact]
    public async Task Restart_VoterAddedAfterTheSnapshot_CountsInRaftsQuorum()
    {
        await using var cluster = new TestCluster();
        var snapshots = new SnapshotDirectory(RealFileSystem.Instance, Path.Combine(cluster.DataDirectory("a"), "member", "snap"));
        Member member = await cluster.StartOneAsync(
            "a", TestCluster.InitialCluster("a"), settings: static options => options with { SnapshotCount = 20 });
        await member.Ready;
        while (member.AppliedIndex < 25)
            await member.PutSoonAsync("k");
        await member.ChangeMembershipAsync(new MembershipRequest(MembershipAction.Add, 0, [TestCluster.PeerUrl("b")]), default);
        await cluster.StopAsync("a");
        Snapshot newest = snapshots.LoadNewest(valid: null).Snapshot!;
        Assert.Single(newest.Metadata.ConfState.Voters);
        snapshots.Save(newest with { Data = default });

        member = await cluster.StartOneAsync("a", "");

        Assert.Equal(2, (await member.RaftStatusAsync(default)).Config.Voters.Count);
    }
}
