using System.Globalization;
using ClusterFaults.Hosts;
using Etcd.Client;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace ClusterFaults.History;

/// <summary>Renews leases whose remaining time the cluster has written down.</summary>
/// <remarks>A leader writes it down every five minutes. Here a proposal in the name of a follower does it at once.</remarks>
internal static class CheckpointedLease
{
    private const long TtlSeconds = 1000;

    /// <summary>Goes on until it is cancelled, whatever happens to the members.</summary>
    public static async Task RenewAsync(TestCluster cluster, CancellationToken stopping)
    {
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(2) };
        ulong number = 1;
        while (!stopping.IsCancellationRequested)
        {
            if (await cluster.LeaderAsync() is { } leader)
            {
                using EtcdClient client = cluster.Connect(leader, TimeSpan.FromSeconds(2));
                try
                {
                    await RenewOneAsync(client, http, leader, number++);
                }
                catch (Exception gone) when (gone is EtcdClientException or HttpRequestException or OperationCanceledException)
                {
                    // The leader died of it, as it should, or of something else.
                }
            }
            await Task.Delay(100);
        }
    }

    private static async Task RenewOneAsync(EtcdClient client, HttpClient http, MemberProcess leader, ulong number)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        LeaseGrantResponse lease = await client.Lease.GrantAsync(TtlSeconds, 0, limit.Token);
        ulong follower = (await client.Cluster.ListAsync(isSerializable: false, limit.Token)).Members.First(member => member.ID != lease.Header.MemberId).ID;
        var proposal = new InternalRaftRequest
        {
            Header = new RequestHeader { ID = number },
            LeaseCheckpoint = new LeaseCheckpointRequest { Checkpoints = { new LeaseCheckpoint { ID = lease.ID, RemainingTTL = TtlSeconds / 2 } } },
        };
        var message = new Message
        {
            Type = MessageType.Prop,
            From = follower,
            To = lease.Header.MemberId,
            Entries = [new Entry(0, 0, EntryType.Normal, proposal.ToByteArray())],
        };
        using var post = new HttpRequestMessage(HttpMethod.Post, $"{leader.PeerUrl}/raft") { Content = new ByteArrayContent(MessageCodec.Encode(message, WireDialect.Gogo)) };
        post.Headers.Add("X-Server-From", Hex(follower));
        post.Headers.Add("X-Server-Version", "3.5.0");
        post.Headers.Add("X-Min-Cluster-Version", "3.0.0");
        post.Headers.Add("X-Etcd-Cluster-ID", Hex(lease.Header.ClusterId));
        using HttpResponseMessage answer = await http.SendAsync(post, limit.Token);
        answer.EnsureSuccessStatusCode();
        await client.Lease.KeepAliveOnceAsync(lease.ID, limit.Token);
        await client.Lease.RevokeAsync(lease.ID, limit.Token);
    }

    private static string Hex(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);
}
