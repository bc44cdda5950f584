using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Loop;
using Etcd.Server.Membership;
using Etcd.Server.Peers;
using Etcd.Server.Tests.Loop;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Store.V2;
using Etcd.TestKit;
using Etcd.TestKit.Disks;

namespace Etcd.Server.Tests.Clusters;

/// <summary>All members are stopped at the same moment, as <c>systemctl stop</c> on every host does.</summary>
public sealed class ResignTests
{
    [Fact]
    public async Task Resign_SuccessorsGoAway_DoesNotWaitForThem()
    {
        using BatchingBackend backend = BatchingBackend.Open(new CrashDisk(1), "/db", new BackendOptions(), TimeProvider.System);
        var cluster = new Cluster(backend, new V2Store(), maxLearners: 1);
        foreach (ulong id in (ulong[])[1, 2, 3])
            cluster.Apply(new ConfChange(id, ConfChangeType.AddNode, id, MemberJson.Encode(new StoredMember(id) { PeerUrls = [$"http://10.0.0.{id}:2380"] })), inDatabase: false);
        var view = new RaftView(TimeProvider.System);
        view.SetVoters(1, cluster.Current.ConfState);
        view.Update(new BasicStatus(1, new HardState(2, 1, 5), new SoftState(1, RaftRole.Leader), 5, 0));
        var network = new SentMessages { Connected = { 2, 3 } };
        var lines = new LogLines();
        var options = new MemberOptions { HeartbeatInterval = TimeSpan.FromMilliseconds(10), ElectionTimeout = 2 * Wait.Limit };
        var calls = new LeadershipCalls(
            1, cluster, view, new LoopInbox(static () => { }, static () => long.MaxValue), new Connections(1, cluster, network),
            static () => Task.FromResult<IReadOnlyList<ulong>>([]),
            _ => Task.FromResult(new RaftStatus(default, cluster.Current.ConfState, [])), options, TimeProvider.System, lines.Log);

        Task resigning = calls.ResignAsync().AsTask();
        network.Connected.Clear();

        await resigning.WaitAsync(Wait.Limit, TestContext.Current.CancellationToken); // The request timeout is longer.
        Assert.Contains(lines.All, static line => line.StartsWith("leadership transfer failed: no voter is connected", StringComparison.Ordinal));
    }
}
