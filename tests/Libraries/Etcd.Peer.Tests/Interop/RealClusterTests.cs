using System.Text;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Leases;
using Etcd.Protocol.Raft;
using Etcd.Server.Peers;
using Etcd.TestKit;

namespace Etcd.Peer.Tests.Interop;

/// <summary>A cluster of two, from its first moment: a real etcd and our transport with raft in memory behind it.</summary>
[SystemTest]
public sealed class RealClusterTests
{
    private const string Token = "peer-interop";
    private const int NeverCampaigns = 1_000_000;

    public static TheoryData<string> Versions => new("3.4", "3.5");

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task TwoMemberCluster_RealThenOursLeads_DataFlowsBothWays(string version)
    {
        (RealEtcd real, RaftMember ours) = await StartAsync(version);
        await using RealEtcd disposedReal = real;
        await using RaftMember disposedOurs = ours;

        // The real one leads: it published itself and serves, so a quorum took its appends. Both sides hold both streams.
        Assert.Equal("ok", Put(real, "before", "1"));
        await Wait.UntilAsync(() => ours.Committed.Any(static data => Contains(data, "before")));
        await Wait.UntilAsync(() => ours.Received.ContainsKey(MessageType.App) && ours.Received.ContainsKey(MessageType.Heartbeat));
        await Wait.UntilAsync(() => ours.Log.Count("established TCP streaming connection", "stream-writer-type") >= 2 && ours.Log.Count("established TCP streaming connection", "stream-reader-type") >= 2);
        Assert.NotNull(ours.Network.ConnectedFor(ours.LeaderId));

        // Ours leads: the real one forwards its clients' writes to us, takes our appends and asks us for read indexes.
        Ctl(real, "move-leader", $"{ours.MemberId:x}").Succeeded();
        await Wait.UntilAsync(() => ours.Leads);
        Assert.Equal("ok", Put(real, "after", "2"));
        Assert.Equal("2", Ctl(real, "get", "after", "--print-value-only").Succeeded().Output.Trim());
        Assert.True(ours.Received.ContainsKey(MessageType.Prop) && ours.Received.ContainsKey(MessageType.ReadIndex));
        Assert.Equal(0, ours.Log.Count("lost TCP streaming connection"));
        Assert.DoesNotContain("lost TCP streaming connection", real.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("lost the TCP streaming connection", real.Log, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Calls_ToARealMember_AreUnderstood(string version)
    {
        (RealEtcd real, RaftMember ours) = await StartAsync(version);
        await using RealEtcd disposedReal = real;
        await using RaftMember disposedOurs = ours;
        PeerCalls calls = ours.Calls;
        string url = real.PeerUrl;

        PeerMembers members = await calls.MembersAsync(url, CancellationToken.None);
        Assert.Equal(ours.ClusterId, members.ClusterId);
        Assert.Equal(ours.Answers.Members.Select(static member => (member.Id, member.PeerUrls[0])), members.Members.Select(static member => (member.Id, member.PeerUrls[0])));
        PeerVersions versions = await calls.VersionAsync(url, CancellationToken.None);
        Assert.StartsWith(version, versions.Server, StringComparison.Ordinal);
        Assert.False(await calls.DowngradeEnabledAsync(url, CancellationToken.None));

        string lease = Ctl(real, "lease", "grant", "600").Succeeded().Output.Split(' ')[1];
        Ctl(real, "put", "leased", "x", "--lease", lease).Succeeded();
        long id = Convert.ToInt64(lease, 16);
        Assert.Null(await calls.LeaseBatchAsync(url, new() { Calls = { new LeaseCall { Id = id } } }, CancellationToken.None));
        Assert.Equal(600, await calls.RenewLeaseAsync(url, id, CancellationToken.None));
        Assert.Equal(0, await calls.RenewLeaseAsync(url, id + 1, CancellationToken.None));
        PeerLease status = await calls.LeaseTimeToLiveAsync(url, id, withKeys: true, CancellationToken.None);
        Assert.True(status.Answered);
        Assert.Equal((600, "leased"), (status.Status!.Value.GrantedSeconds, Encoding.UTF8.GetString(status.Status.Value.Keys.Single().Span)));
        Assert.Equal(new PeerLease(Answered: true, null), await calls.LeaseTimeToLiveAsync(url, id + 1, withKeys: false, CancellationToken.None));

        PeerHash hash = await calls.HashKvAsync(url, ours.ClusterId, 2, CancellationToken.None);
        Assert.Equal((2, -1, null), (hash.CurrentRevision, hash.CompactRevision, hash.Refusal));
        Assert.NotEqual(0u, hash.Hash);
        Assert.Equal(EtcdError.FutureRevision, (await calls.HashKvAsync(url, ours.ClusterId, 99, CancellationToken.None)).Refusal);
        Assert.Equal(EtcdError.MemberNotFound, await calls.PromoteAsync(url, 12, "", CancellationToken.None));
        Assert.Equal(EtcdError.MemberNotLearner, await calls.PromoteAsync(url, ours.MemberId, "", CancellationToken.None));
    }

    private static async Task<(RealEtcd Real, RaftMember Ours)> StartAsync(string version)
    {
        RaftMember? ours = null;
        string program = version == "3.4" ? RealTool.Require("etcd", "etcd-server") : RealTool.RequireEtcd35("etcd");
        RealEtcd real = await RealEtcd.StartAsync(program, server =>
        {
            // A second attempt is another cluster; the member of the first one talks to nobody.
            ours = RaftMember.ListenAsync().GetAwaiter().GetResult();
            ours.Join(server.Name, server.PeerUrl, Token, NeverCampaigns);
            return ["--initial-cluster", $"{server.Name}={server.PeerUrl},ours={ours.Url}", "--initial-cluster-token", Token];
        });
        return (real, ours!);
    }

    private static string Put(RealEtcd real, string key, string value) => Ctl(real, "put", key, value).Succeeded().Output.Trim().ToLowerInvariant();

    private static ToolResult Ctl(RealEtcd real, params string[] arguments) => RealTool.Run(
        RealTool.Require("etcdctl", "etcd-client"),
        ["--endpoints", real.Endpoint, "--command-timeout", "30s", .. arguments],
        environment: new Dictionary<string, string>(StringComparer.Ordinal) { ["ETCDCTL_API"] = "3" });

    private static bool Contains(byte[] data, string text) => data.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0;
}
