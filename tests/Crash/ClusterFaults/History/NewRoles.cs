using ClusterFaults.Hosts;
using Etcd.Client;

namespace ClusterFaults.History;

/// <summary>Adds roles, so that the members pass the fail points in a change of users.</summary>
internal static class NewRoles
{
    /// <summary>Goes on until it is cancelled, whatever happens to the members.</summary>
    public static async Task AddAsync(TestCluster cluster, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            if (await cluster.LeaderAsync() is { } leader)
            {
                using EtcdClient client = cluster.Connect(leader, TimeSpan.FromSeconds(2));
                using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(2));
                try
                {
                    await client.Auth.RoleAddAsync($"role-{Guid.NewGuid():N}", limit.Token);
                }
                catch (Exception gone) when (gone is EtcdClientException or OperationCanceledException)
                {
                    // The leader died of it, as it should, or of something else.
                }
            }
            await Task.Delay(300, CancellationToken.None);
        }
    }
}
