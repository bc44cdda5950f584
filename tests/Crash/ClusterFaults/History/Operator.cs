using System.Diagnostics;
using ClusterFaults.Hosts;
using Etcd.Client;
using Etcd.Protocol.Rpc;

namespace ClusterFaults.History;

/// <summary>Looks after the cluster, and so makes the rarer paths of a server run: compaction, defragmentation, alarms, leases, changes
/// of members and of data keys, streams.</summary>
/// <param name="oldestNeeded">Revision up to which every watcher has seen all changes.</param>
internal sealed class Operator(TestCluster cluster, Func<long> oldestNeeded)
{
    /// <summary>Revisions that a compaction leaves behind the slowest watcher.</summary>
    private const long History = 50;

    private const long LongTtlSeconds = 7200;

    private static readonly TimeSpan s_requestTimeout = TimeSpan.FromSeconds(3);

    private long _longLease;
    private long _granted;

    public async Task RunAsync(CancellationToken stopping)
    {
        for (int turn = 0; !stopping.IsCancellationRequested; turn++)
        {
            using EtcdClient client = cluster.Connect(cluster.Members[turn % cluster.Members.Count], s_requestTimeout);
            using var limit = new CancellationTokenSource(s_requestTimeout);
            try
            {
                await ActAsync(client, turn, limit.Token);
            }
            catch (Exception refused) when (refused is EtcdClientException or OperationCanceledException)
            {
                // The member is down, or does not have the call: the next turn asks another.
            }
            await Task.Delay(100);
        }
    }

    /// <returns>What is wrong with the lease that nobody keeps alive and that has hours to go; null if all is well.</returns>
    public async Task<string?> LeaseFaultAsync(EtcdClient client)
    {
        if (_longLease == 0)
            return null;
        TimeSpan age = Stopwatch.GetElapsedTime(_granted);
        long left = (await client.Lease.TimeToLiveAsync(_longLease, withKeys: false, CancellationToken.None)).TTL;
        return left < LongTtlSeconds - age.TotalSeconds - 1
            ? $"a lease of {LongTtlSeconds} s has {left} s left after {age.TotalSeconds:0} s"
            : null;
    }

    private async Task ActAsync(EtcdClient client, int turn, CancellationToken limit)
    {
        MemberProcess member = cluster.Members[turn % cluster.Members.Count];
        if ((await client.Maintenance.AlarmListAsync(limit)).Alarms.Count > 0)
            await client.Maintenance.AlarmDisarmAsync(0, AlarmType.None, limit);
        if (_longLease == 0)
        {
            _granted = Stopwatch.GetTimestamp();
            _longLease = (await client.Lease.GrantAsync(LongTtlSeconds, 0, limit)).ID;
        }
        if (oldestNeeded() - History is > 0 and long oldest)
            await client.Kv.CompactAsync(oldest, isPhysical: turn % 2 == 0, limit);
        if (turn % 4 == 0)
            await client.Maintenance.DefragmentAsync(member.Endpoint, limit);
        if (turn % 8 == 1 && cluster.EncryptionKey is not null)
            await client.Maintenance.RotateEncryptionKeyAsync(member.Endpoint, limit);
        if (turn % 4 == 2)
            await UpdateMemberAsync(client, member, limit);
        long lease = (await client.Lease.GrantAsync(2, 0, limit)).ID;
        await client.Lease.TimeToLiveAsync(lease, withKeys: true, limit);
        await client.Lease.KeepAliveOnceAsync(lease, limit);
        await client.Lease.RevokeAsync(lease, limit);
        // The last, for older servers do not have it.
        await foreach (RangeResponse _ in client.Kv.RangeStreamAsync(new RangeRequest { Key = KeyRange.All.Key, RangeEnd = KeyRange.All.End }, limit))
        {
        }
    }

    /// <summary>A change of the membership that changes nothing.</summary>
    private static async Task UpdateMemberAsync(EtcdClient client, MemberProcess member, CancellationToken limit)
    {
        MemberListResponse list = await client.Cluster.ListAsync(isSerializable: false, limit);
        if (list.Members.FirstOrDefault(listed => listed.Name == member.Name) is { } found)
            await client.Cluster.UpdateAsync(found.ID, found.PeerURLs, limit);
    }
}
