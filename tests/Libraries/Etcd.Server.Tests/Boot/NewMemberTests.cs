using System.Text.Json.Nodes;
using Etcd.Foundation.Logging;
using Etcd.Server.Boot;
using Etcd.Server.Peers;
using Etcd.Store.Membership;
using Etcd.TestKit;

namespace Etcd.Server.Tests.Boot;

public sealed class NewMemberTests
{
    /// <summary>The ids that real servers computed from the same name, URL and token.</summary>
    [Theory]
    [InlineData("v34-mixed", "golden-34")]
    [InlineData("v35-mixed", "golden-35")]
    [InlineData("v37-mixed", "golden-37")]
    [InlineData("v34-alarm", "golden-alarm-34")]
    public async Task Decide_GoldenSettings_GivesTheRecordedIds(string set, string token)
    {
        JsonNode expected = JsonNode.Parse(File.ReadAllText(Path.Combine(Golden.Root, set + ".expected.json")))!;
        JsonNode member = expected["members"]![0]!;
        string url = (string)member["peerURLs"]![0]!;
        NewMember self = await DecideAsync(Options($"m1={url}", [url], token));
        Assert.Equal(Convert.ToUInt64((string)member["id"]!, 16), self.MemberId);
        Assert.Equal(Convert.ToUInt64((string)expected["cluster_id"]!, 16), self.ClusterId);
        Assert.Equal(self.MemberId, Assert.Single(self.Peers).Id);
    }

    [Theory]
    [InlineData("other=http://127.0.0.1:1", "couldn't find local name \"m1\" in the initial cluster configuration")]
    [InlineData("m1=http://127.0.0.1:2", "--initial-cluster has m1=http://127.0.0.1:2 but missing from --initial-advertise-peer-urls=http://127.0.0.1:1")]
    [InlineData("m1", "URL scheme must be http, https, unix, or unixs: ")]
    [InlineData("m1=http://127.0.0.1:1,m2=http://127.0.0.1:1", "initial cluster m1=http://127.0.0.1:1,m2=http://127.0.0.1:1 has duplicate url")]
    public async Task Decide_Contradictions_AreRefusedInEtcdsWords(string cluster, string text)
    {
        BootException refusal = await Assert.ThrowsAsync<BootException>(() => DecideAsync(Options(cluster, ["http://127.0.0.1:1"], "t")));
        Assert.StartsWith(text, refusal.Message, StringComparison.Ordinal);
        Assert.Contains("--initial-cluster", refusal.Fix, StringComparison.Ordinal);
    }

    /// <summary>What the running cluster says decides whether a member may join.</summary>
    [Theory]
    [InlineData("http://127.0.0.1:2", "3.9.0", "incompatible with current running cluster", "joins clusters from 3.0 up to 3.7")]
    [InlineData("http://127.0.0.1:2", "not_decided", "incompatible with current running cluster", "no member reported its cluster version")]
    [InlineData("http://127.0.0.1:9", "3.7.0", "error validating peerURLs {ClusterID:c1 Members:[1=[http://127.0.0.1:1] 2=[http://127.0.0.1:9]] RemovedMemberIDs:[]}: PeerURLs: no match found for existing member (2, [http://127.0.0.1:9])", "etcdctl member list")]
    [InlineData("", "3.7.0", "error validating peerURLs {ClusterID:c1 Members:[1=[http://127.0.0.1:1]] RemovedMemberIDs:[]}: member count is unequal", "etcdctl member list")]
    public async Task Decide_JoiningWhatItCannot_SaysWhy(string secondUrl, string clusterVersion, string text, string fix)
    {
        List<StoredMember> members = [new(1) { PeerUrls = ["http://127.0.0.1:1"] }];
        if (secondUrl.Length > 0)
            members.Add(new(2) { PeerUrls = [secondUrl] });
        var peer = new ScriptedPeer { Version = "3.9.1", ClusterVersion = clusterVersion, Members = new PeerMembers(0xc1, members) };
        MemberOptions options = Options("m1=http://127.0.0.1:1,m2=http://127.0.0.1:2", ["http://127.0.0.1:1"], "t") with { JoinExisting = true };
        BootException refusal = await Assert.ThrowsAsync<BootException>(() => NewMember.DecideAsync(options, peer, TimeProvider.System, Logger.None, CancellationToken.None));
        Assert.StartsWith(text, refusal.Message, StringComparison.Ordinal);
        Assert.Contains(fix, refusal.Fix, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Decide_FirstPeerHasNotAppliedTheAddition_JoinsByTheNext() =>
        Assert.Equal(7ul, (await JoinAsync(atFirstPeer: [], atSecondPeer: [Self(7)])).MemberId);

    [Fact]
    public async Task Decide_FirstPeerStillListsTheReplacedMember_JoinsByTheNext() =>
        Assert.Equal(7ul, (await JoinAsync(atFirstPeer: [Self(6, hasRun: true)], atSecondPeer: [Self(7)])).MemberId);

    [Fact]
    public async Task Decide_OnlyTheFirstPeerKnowsThatTheMemberHasRun_IsRejected()
    {
        BootException rejection = await Assert.ThrowsAsync<LostLogException>(
            () => JoinAsync(atFirstPeer: [Self(7, hasRun: true)], atSecondPeer: [Self(7)]));
        Assert.Contains("has already been bootstrapped", rejection.Message, StringComparison.Ordinal);
    }

    /// <summary>Several members begin with one entry each, in the order of their ids, and know the same ids everywhere.</summary>
    [Fact]
    public async Task Decide_SeveralMembers_ListsAllByAscendingId()
    {
        const string Cluster = "m1=http://127.0.0.1:1,m2=http://127.0.0.1:2,m3=http://127.0.0.1:3";
        NewMember first = await DecideAsync(Options(Cluster, ["http://127.0.0.1:1"], "t"));
        NewMember second = await DecideAsync(Options(Cluster, ["http://127.0.0.1:2"], "t") with { Name = "m2" });
        Assert.Equal(first.ClusterId, second.ClusterId);
        Assert.Equal(3, first.Peers.Count);
        Assert.Equal(first.Peers.Select(static p => p.Id).Order(), second.Peers.Select(static p => p.Id));
        Assert.Contains(first.Peers, peer => peer.Id == second.MemberId);
    }

    [Fact]
    public async Task Decide_JoiningWithNobodyThere_SaysSo()
    {
        MemberOptions options = Options("m1=http://127.0.0.1:1,m2=http://127.0.0.1:2", ["http://127.0.0.1:1"], "t") with { JoinExisting = true };
        BootException refusal = await Assert.ThrowsAsync<BootException>(() => DecideAsync(options));
        Assert.Equal("cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs", refusal.Message);
    }

    private static StoredMember Self(ulong id, bool hasRun = false) =>
        new(id) { PeerUrls = ["http://127.0.0.1:1"], ClientUrls = hasRun ? ["http://127.0.0.1:11"] : [] };

    /// <summary>Joins two members, each of which lists these besides the two.</summary>
    private static Task<NewMember> JoinAsync(StoredMember[] atFirstPeer, StoredMember[] atSecondPeer)
    {
        const string Own = "http://127.0.0.1:1", First = "http://127.0.0.1:2", Second = "http://127.0.0.1:3";
        StoredMember[] running = [new(2) { PeerUrls = [First] }, new(3) { PeerUrls = [Second] }];
        var peers = new ScriptedPeer
        {
            Version = "3.7.0",
            MembersAt = { [First] = new(0xc1, [.. running, .. atFirstPeer]), [Second] = new(0xc1, [.. running, .. atSecondPeer]) },
        };
        MemberOptions options = Options($"m1={Own},m2={First},m3={Second}", [Own], "t") with { JoinExisting = true };
        return NewMember.DecideAsync(options, peers, TimeProvider.System, Logger.None, CancellationToken.None);
    }

    private static Task<NewMember> DecideAsync(MemberOptions options) =>
        NewMember.DecideAsync(options, PeerLinks.None.Calls, TimeProvider.System, Logger.None, CancellationToken.None);

    private static MemberOptions Options(string cluster, string[] urls, string token) => new()
    {
        Name = "m1",
        DataDirectory = "unused",
        PeerUrls = urls,
        ClientUrls = [],
        InitialCluster = cluster,
        InitialClusterToken = token,
    };
}
