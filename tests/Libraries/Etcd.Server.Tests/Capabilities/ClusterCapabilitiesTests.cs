using Etcd.Protocol.Raft;
using Etcd.Server.Capabilities;
using Etcd.Server.Peers;
using Etcd.Server.Tests.Loop;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Store.V2;
using Etcd.TestKit;
using Etcd.TestKit.Disks;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Server.Tests.Capabilities;

/// <summary>Member 1 judges member 2, whose program each test chooses.</summary>
public sealed class ClusterCapabilitiesTests : IDisposable
{
    private static readonly Feature s_new = new("new");

    private readonly BatchingBackend _backend = BatchingBackend.Open(new CrashDisk(1), "/db", new BackendOptions(), TimeProvider.System);
    private readonly ScriptedPeer _peer = new() { Version = "3.7.1", Features = ["v2", "new"] };
    private readonly SentMessages _network = new();
    private readonly FakeTimeProvider _clock = new();
    private readonly LogLines _lines = new();
    private readonly Cluster _cluster;
    private readonly ClusterCapabilities _capabilities;

    public ClusterCapabilitiesTests()
    {
        _cluster = new Cluster(_backend, new V2Store(), maxLearners: 1);
        Add(1);
        Add(2);
        _network.Connected.Add(2);
        var questions = new PeerQuestions(_peer, _clock, _lines.Log);
        _capabilities = new(1, [Feature.V2, s_new], _cluster, new Connections(1, _cluster, _network), questions, _clock, _lines.Log);
    }

    public void Dispose() => _backend.Dispose();

    [Theory]
    [InlineData("3.7.1", "v2,new,newer", true, true, true)]
    [InlineData("3.7.1", "v2", true, true, false)]
    [InlineData("3.4.23", null, false, true, false)]
    [InlineData("3.5.30", null, false, true, false)]
    [InlineData("3.6.0", null, false, false, false)]
    [InlineData("3.7.1", null, false, false, false)]
    [InlineData("nonsense", null, false, false, false)]
    [InlineData(null, null, false, true, false)]
    public async Task Features_FollowThePeersProgram(string? version, string? features, bool isOurs, bool hasV2, bool hasNew)
    {
        (_peer.Version, _peer.Features) = (version, features?.Split(','));
        Assert.Equal((hasV2, hasNew), (await HasAsync(Feature.V2), await HasAsync(s_new)));
        Assert.Equal(isOurs, _capabilities.AreAllOurs);
    }

    [Fact]
    public async Task Response_HoldsWithItsConnection_AndNotAfterARestartAsAnotherProgram()
    {
        Assert.True(await HasAsync(s_new));
        _clock.Advance(TimeSpan.FromSeconds(30));
        Assert.True(await HasAsync(s_new) && await HasAsync(Feature.V2));
        Assert.Equal(1, _peer.VersionQuestions);

        Restart("3.6.1");
        Assert.False(_capabilities.AreAllOurs);
        Assert.Equal("3.6.1", (await _capabilities.FindObstacleAsync(Feature.V2, CancellationToken.None))?.Version);
        Assert.False(await HasAsync(s_new));
    }

    [Fact]
    public async Task Member_ThatIsDown_StopsANewFeatureButNotV2()
    {
        Assert.True(await HasAsync(s_new));
        _peer.Version = null;
        _network.Connected.Clear();
        Assert.True(await HasAsync(Feature.V2));
        Assert.Equal(1, _peer.VersionQuestions);
        Assert.Equal(new Obstacle(_cluster.Current.Find(2)!, null), await _capabilities.FindObstacleAsync(s_new, CancellationToken.None));
    }

    [Fact]
    public async Task Member_ThatLackedV2AndIsDown_StillStopsIt()
    {
        Restart("3.6.1");
        await _capabilities.RefreshAsync(CancellationToken.None);
        _peer.Version = null;
        _network.Connected.Clear();
        Assert.False(await HasAsync(Feature.V2));
    }

    [Fact]
    public async Task Member_ThatIsConnectedButSilent_IsAskedAboutV2OncePerInterval()
    {
        _peer.Version = null;
        Assert.True(await HasAsync(Feature.V2) && await HasAsync(Feature.V2));
        Assert.Equal(1, _peer.VersionQuestions);
        (_peer.Version, _peer.Features) = ("3.6.1", null);
        _clock.Advance(ClusterCapabilities.Interval);
        Assert.False(await HasAsync(Feature.V2));
    }

    [Fact]
    public async Task Member_ThatWasAskedBeforeItListened_IsAskedAgainSoon()
    {
        (_peer.Version, _network.Uptime) = (null, TimeSpan.FromMilliseconds(10));
        await _capabilities.RefreshAsync(CancellationToken.None);
        _clock.Advance(TimeSpan.FromMilliseconds(100));
        (_peer.Version, _network.Uptime) = ("3.7.1", TimeSpan.FromMilliseconds(110));

        await _capabilities.RefreshAsync(CancellationToken.None);

        Assert.True(_capabilities.Supports(2, s_new));
    }

    [Fact]
    public async Task Member_ThatJoins_CountsBeforeItRuns()
    {
        Assert.True(await HasAsync(s_new));
        Add(3);
        Assert.False(_capabilities.AreAllOurs);
        Assert.Equal(3UL, (await _capabilities.FindObstacleAsync(s_new, CancellationToken.None))?.Member.Id);
    }

    [Fact]
    public async Task Refresh_LogsEachChangeOnce()
    {
        await _capabilities.RefreshAsync(CancellationToken.None);
        await _capabilities.RefreshAsync(CancellationToken.None);
        Restart("3.5.30");
        await _capabilities.RefreshAsync(CancellationToken.None);
        Assert.Equal(2, _peer.VersionQuestions);
        Assert.Collection(
            _lines.All,
            static line => Assert.EndsWith("all-run-this-program=True features=v2,new", line, StringComparison.Ordinal),
            static line => Assert.EndsWith("all-run-this-program=False features=v2", line, StringComparison.Ordinal));
    }

    private async Task<bool> HasAsync(Feature feature) => await _capabilities.FindObstacleAsync(feature, CancellationToken.None) is null;

    private void Restart(string goVersion)
    {
        _clock.Advance(TimeSpan.FromSeconds(2));
        (_peer.Version, _peer.Features, _network.Uptime) = (goVersion, null, TimeSpan.FromSeconds(1));
    }

    private void Add(ulong id)
    {
        var member = new StoredMember(id) { PeerUrls = [$"http://127.0.0.1:{2380 + id}"] };
        _cluster.Apply(new ConfChange(id, ConfChangeType.AddNode, id, MemberJson.Encode(member)), inDatabase: false);
    }
}
