using Etcd.Protocol.Rpc;
using Etcd.Store.AtRest;
using Etcd.Store.V2;

namespace Etcd.Restoring;

/// <summary>Tells the operator what a new cluster begins with.</summary>
internal static class ContentText
{
    private const int MostUsersShown = 20;

    /// <param name="revision">The raised one.</param>
    public static IEnumerable<string> Of(StoredContent content, V2Store v2, long revision)
    {
        yield return $"  revision  raised to {revision} and marked compacted, so that watchers read everything again";
        string more = content.Users.Count > MostUsersShown ? $" and {content.Users.Count - MostUsersShown} more" : "";
        string users = content.Users.Count == 0 ? "none"
            : $"{string.Join(", ", content.Users.Take(MostUsersShown))}{more}, with the passwords and roles of that moment";
        yield return $"  users     {users}; authentication is {(content.IsAuthEnabled ? "on" : "off")}";
        yield return "  leases    "
            + (content.Leases == 0 ? "none" : $"{content.Leases}, with their keys and locks; their time to live begins again at the start");
        if (v2.HasKeys)
            yield return "  v2 keys   kept";
        if (content.Version is { } version)
            yield return $"  version   {version.Major}.{version.Minor}, as the old cluster had";
        if (content.Alarms.Count > 0)
        {
            yield return $"  alarms    cleared: {string.Join(", ", content.Alarms).ToUpperInvariant()}"
                + (content.Alarms.Contains(AlarmType.Corrupt) ? ". The old members' data differed, so check this copy's keys" : "");
        }
    }
}
