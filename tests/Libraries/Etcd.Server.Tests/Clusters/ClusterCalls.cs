using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Mvcc;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;
using Google.Protobuf;

namespace Etcd.Server.Tests.Clusters;

/// <summary>What tests ask of members.</summary>
internal static class ClusterCalls
{
    private static readonly EtcdError[] s_leaderIsMissing =
    [
        EtcdError.NoLeader, EtcdError.LeaderChanged, EtcdError.ProposalDropped,
        EtcdError.Timeout, EtcdError.TimeoutDueToLeaderFail, EtcdError.TimeoutDueToConnectionLost,
    ];

    /// <summary>Writes a key through a member.</summary>
    /// <returns>Its revision.</returns>
    public static async Task<long> PutAsync(this Member member, string key, string value = "v")
    {
        var request = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) };
        ApplyResult result = await member.ProposeAsync(RequestKind.Put, request.ToByteArray(), Identity.None, CancellationToken.None);
        return result.Error is { } error ? throw new EtcdException(error) : result.Revision;
    }

    /// <summary>As <see cref="PutAsync"/>, but it waits until the member has a leader that responds.</summary>
    public static Task<long> PutSoonAsync(this Member member, string key, string value = "v") =>
        Wait.WhileThrowsAsync(() => member.PutAsync(key, value), static (EtcdException failed) => s_leaderIsMissing.Contains(failed.Error));

    public static async Task CompactAsync(this Member member, long revision)
    {
        var request = new CompactionRequest { Revision = revision, Physical = true };
        ApplyResult result = await member.ProposeAsync(RequestKind.Compaction, request.ToByteArray(), Identity.None, CancellationToken.None);
        Assert.Null(result.Error);
    }

    public static uint Hash(this Member member)
    {
        Assert.Null(member.Kv.HashKv(0, out KeyValueHash hash));
        return hash.Hash;
    }

    /// <summary>Waits until every running member has applied as much as the one that has most, and compares their key spaces.</summary>
    public static async Task AssertSameStateAsync(this TestCluster cluster)
    {
        long revision = cluster.Running.Values.Max(static member => member.Kv.CurrentRevision);
        await Wait.UntilAsync(
            () => cluster.Running.Values.All(member => member.Kv.CurrentRevision == revision),
            "members stay behind: " + string.Join(", ", cluster.Running.Select(static pair => $"{pair.Key} is at {pair.Value.Kv.CurrentRevision}")));
        Assert.Single(cluster.Running.Values.Select(static member => member.Hash()).Distinct());
    }
}
