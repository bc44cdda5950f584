using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Backend;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;
using Google.Protobuf;

namespace Etcd.Server.Tests.Clusters;

/// <summary>A used-up quota refuses writes until compaction has made room, and no operator is needed for them to go on.</summary>
public sealed class QuotaTests
{
    private const int QuotaBytes = 1 << 20;
    private static readonly string s_value = new('v', 8192);

    private readonly LogLines _log = new();

    [Fact]
    public async Task UsedUp_Compacted_WritesGoOnByThemselves()
    {
        await using TestCluster cluster = NewCluster();
        await cluster.StartAsync("a", "b", "c");
        Member leader = await cluster.WaitForLeaderAsync();
        await FillAsync(leader);
        // Each member has a quota of its own, and the first that reaches it raises its alarm.
        await Wait.UntilAsync(() => leader.Alarms.HasNoSpace, "no alarm");
        await Wait.UntilAsync(() => _log.All.Any(static line => line.Contains("is close to its quota", StringComparison.Ordinal)), "no warning");
        Assert.Contains(_log.All, static line => line.Contains("k 100%", StringComparison.Ordinal));

        await CompactAsync(leader);
        await Wait.UntilAsync(() => cluster.Running.Values.All(static member => !member.Alarms.HasNoSpace), "the alarms stay");
        await leader.PutSoonAsync("k");
        await cluster.AssertSameStateAsync();
    }

    [Fact]
    public async Task AlarmOfRemovedMember_EndsWithoutIt()
    {
        await using TestCluster cluster = NewCluster();
        await cluster.StartAsync("a");
        ulong removed = await AddAndRemoveAsync(cluster["a"]);
        await ProposeAsync(cluster["a"], RequestKind.Alarm, new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = removed, Alarm = AlarmType.Nospace });
        await Wait.UntilAsync(() => !cluster["a"].Alarms.HasNoSpace, "the alarm stays");
    }

    [Fact]
    public async Task AlarmFromBeforeTheStart_QuotaRaised_Ends()
    {
        await using TestCluster cluster = NewCluster();
        await cluster.StartAsync("a");
        await FillAsync(cluster["a"]); // Far more than the quota, for the space in use is only known after a commit.
        await Wait.UntilAsync(() => cluster["a"].Alarms.HasNoSpace, "no alarm");
        await cluster.StopAsync("a");
        Member again = await cluster.StartOneAsync("a", TestCluster.InitialCluster("a"), settings: static options => options with { Backend = new BackendOptions { QuotaBackendBytes = 500 * QuotaBytes } });
        await again.Ready;
        await Wait.UntilAsync(() => !again.Alarms.HasNoSpace, "the alarm stays");
        await again.PutAsync("k");
    }

    private static async Task<ulong> AddAndRemoveAsync(Member member)
    {
        var add = new MembershipRequest(MembershipAction.AddLearner, 0, [TestCluster.PeerUrl("b")]);
        ulong id = (await member.ChangeMembershipAsync(add, CancellationToken.None)).Single(other => other.Id != member.MemberId).Id;
        await member.ChangeMembershipAsync(new MembershipRequest(MembershipAction.Remove, id, []), CancellationToken.None);
        return id;
    }

    private TestCluster NewCluster() => new()
    {
        Settings = static options => options with { Backend = new BackendOptions { QuotaBackendBytes = QuotaBytes } },
        Log = _log.Log,
    };

    private static async Task FillAsync(Member member)
    {
        try
        {
            while (true)
                await member.PutAsync("k", s_value);
        }
        catch (EtcdException refusal)
        {
            Assert.Equal(EtcdError.NoSpace, refusal.Error);
        }
    }

    private static Task CompactAsync(Member member) => ProposeAsync(member, RequestKind.Compaction, new CompactionRequest { Revision = member.Kv.CurrentRevision });

    private static async Task ProposeAsync(Member member, RequestKind kind, IMessage request)
    {
        ApplyResult result = await member.ProposeAsync(kind, request.ToByteArray(), Identity.None, CancellationToken.None);
        Assert.Null(result.Error);
    }
}
