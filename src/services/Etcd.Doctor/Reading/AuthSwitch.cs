using Etcd.Client;
using Etcd.Doctor.Facts;

namespace Etcd.Doctor.Reading;

/// <summary>Finds out whether authentication is on, from any release of etcd and as any user.</summary>
public static class AuthSwitch
{
    /// <param name="isAnonymous">The client has no password, token or certificate.</param>
    /// <returns>Null if the cluster does not say.</returns>
    public static async Task<bool?> IsOnAsync(
        ClusterFacts cluster, EtcdClient client, bool isAnonymous, CancellationToken cancellationToken)
    {
        try
        {
            if (KnowsAuthStatus(cluster))
                return (await client.Auth.StatusAsync(cancellationToken)).Enabled;
            // Every release shows its users to root, or to everybody while authentication is off. It cannot be on without the user root.
            bool hasRoot = (await client.Auth.UserListAsync(cancellationToken)).Users.Contains("root");
            return hasRoot && !isAnonymous ? null : false;
        }
        catch (EtcdClientException failure)
        {
            return MemberCall.IsDenial(failure) ? true : null;
        }
    }

    /// <summary>Whether no member can be of 3.4. Go's 3.5 puts that request into the log, and 3.4 crashes at it, at every start.</summary>
    private static bool KnowsAuthStatus(ClusterFacts cluster)
    {
        string[] agreed = [.. cluster.Answering.SelectMany(static member => member.Metrics.All("etcd_cluster_version"))
            .Where(static sample => sample.Value > 0).Select(static sample => sample.Label("cluster_version"))];
        // A cluster keeps its version after the move to this server.
        return agreed.Any(IsAfter34) || (cluster.Refusal is null
            && cluster.Members.All(member => member.IsOurs || (agreed.Length == 0 && IsAfter34(member.Version))));
    }

    private static bool IsAfter34(string version) => ReportedVersion.Parse(version) is { Minor: > 4 };
}
