using Etcd.Server;
using Etcd.Store.Membership;

namespace Etcd.Api;

/// <summary>The three versions that a member reports.</summary>
internal static class MemberVersions
{
    /// <summary>The version of this program.</summary>
    public static string Server => MemberOptions.ServerVersion;

    /// <summary>The version that all members agreed on; <c>not_decided</c> before the first leader has decided.</summary>
    public static string Cluster(IMember member) => member.Cluster.Current.Version?.ToString() ?? "not_decided";

    /// <summary>Schema of the database file.</summary>
    public static string Storage(IMember member) => StorageVersion.Reported(member.Backend, member.Cluster.Current);
}
