using Etcd.Protocol.Raft;
using Etcd.Server.Loop;
using Etcd.Server.Peers;
using Etcd.Server.Tests.Loop;
using Etcd.Server.Workers;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Store.V2;
using Etcd.TestKit;
using Etcd.TestKit.Disks;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Server.Tests.Workers;

public sealed class QuorumWatchTests : IDisposable
{
    private static readonly MemberOptions s_options = new() { Name = "m1", DataDirectory = "d", PeerUrls = [], ClientUrls = [], InitialCluster = "" };

    private readonly BatchingBackend _backend = BatchingBackend.Open(new CrashDisk(1), "/db", new BackendOptions(), TimeProvider.System);
    private readonly FakeTimeProvider _clock = new(DateTimeOffset.UnixEpoch.AddDays(1));
    private readonly LogLines _lines = new();
    private readonly Cluster _cluster;
    private readonly RaftView _view;
    private readonly QuorumWatch _watch;

    public QuorumWatchTests()
    {
        _cluster = new Cluster(_backend, new V2Store(), maxLearners: 1);
        _view = new RaftView(_clock);
        var connections = new Connections(1, _cluster, new SentMessages()); // Nobody else is connected.
        _watch = new QuorumWatch(1, _cluster, _view, connections, s_options, _clock, _lines.Log);
        foreach (ulong id in (ulong[])[1, 2, 3])
        {
            var member = new StoredMember(id) { Name = $"m{id}", PeerUrls = [$"http://10.0.0.{id}:2380"] };
            _cluster.Apply(new ConfChange(id, ConfChangeType.AddNode, id, MemberJson.Encode(member)), inDatabase: false);
        }
    }

    public void Dispose() => _backend.Dispose();

    [Fact]
    public void Look_QuorumLost_NamesTheMissingMembersAndTheFix()
    {
        _cluster.SetVersion(new ClusterVersion(3, 7, 0), inDatabase: false);
        Look(times: 2);
        Assert.Empty(_lines.All); // An election may be under way.
        Look(times: 3);
        string line = Assert.Single(_lines.All);
        Assert.StartsWith("the cluster has no leader, so it takes no writes: 1 of 3 voting members are connected, and 2 are needed", line, StringComparison.Ordinal);
        Assert.Contains("m2 at http://10.0.0.2:2380 since 1970-01-02T00:00:01Z; m3 at http://10.0.0.3:2380 since 1970-01-02T00:00:01Z", line, StringComparison.Ordinal);
        Assert.Contains("start the missing members", line, StringComparison.Ordinal);
    }

    [Fact]
    public void Look_NewCluster_SaysThatItWaits()
    {
        Look(times: 5);
        Assert.StartsWith("the new cluster waits for its members", Assert.Single(_lines.All), StringComparison.Ordinal);
    }

    [Fact]
    public void Look_ForAnHour_RepeatsItselfLessAndLess()
    {
        Look(times: 3600);
        Assert.InRange(_lines.All.Count, 5, 20);
    }

    private void Look(int times)
    {
        for (int i = 0; i < times; i++)
        {
            _clock.Advance(s_options.ElectionTimeout);
            _watch.Look();
        }
    }
}
