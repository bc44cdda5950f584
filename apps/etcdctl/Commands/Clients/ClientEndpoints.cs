using Etcd.Client;
using Etcd.Protocol.Rpc;
using Etcdctl.Cli;
using Etcdctl.Globals;

namespace Etcdctl.Commands.Clients;

/// <summary>The endpoints that a client of a managed cluster should have.</summary>
internal static class ClientEndpoints
{
    /// <summary>The client URLs of all members but the standbys, the voters first.</summary>
    public static async Task<string[]> ListAsync(Invocation invocation, ClientSettings settings, EtcdClient client)
    {
        IList<Member> members = (await client.Cluster.ListAsync(isSerializable: true, invocation.Interrupted)).Members;
        var standby = new Standby(invocation, settings);
        bool[] serves = await Task.WhenAll(members.Select(async one => !one.IsLearner || await standby.IsAsync(one, client) == false));
        return [.. members.Where((_, i) => serves[i])
            .OrderBy(static member => member.IsLearner).ThenBy(static member => member.Name, StringComparer.Ordinal)
            .SelectMany(static member => member.ClientURLs).Distinct(StringComparer.Ordinal)];
    }

    /// <summary>Adds the members that a client lacks, and drops what is neither a member nor responds. A client that names no member
    /// goes through a proxy or a load balancer, and keeps its endpoints.</summary>
    public static string[] Follow(IReadOnlyList<string> present, IEnumerable<string> responding, string[] members) =>
        present.Intersect(members).Any() ? [.. present.Intersect(members.Concat(responding)).Union(members)] : [.. present];
}
