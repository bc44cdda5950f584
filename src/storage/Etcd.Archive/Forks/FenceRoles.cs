namespace Etcd.Archive.Forks;

/// <summary>The names of the roles that record a fence and its lifting. They include the cluster's id, so that a cluster that is restored
/// from this one's data under another id is not fenced.</summary>
public sealed class FenceRoles(ulong clusterId)
{
    public string Fenced(string id) => $"etcd:fenced:{clusterId:x}:{id}";

    public string Lifted(string id) => $"etcd:unfenced:{clusterId:x}:{id}";

    /// <summary>The ids of the fences that these roles record, whether or not they were lifted.</summary>
    public IEnumerable<string> RecordedIn(IEnumerable<string> roles)
    {
        string prefix = Fenced("");
        return roles.Where(role => role.StartsWith(prefix, StringComparison.Ordinal)).Select(role => role[prefix.Length..]);
    }
}
