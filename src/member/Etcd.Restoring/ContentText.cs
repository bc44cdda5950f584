using Etcd.Cli.Text;
using Etcd.Protocol.Rpc;
using Etcd.Restoring.Job;
using Etcd.Store.AtRest;

namespace Etcd.Restoring;

/// <summary>Tells the operator what a new cluster begins with.</summary>
internal static class ContentText
{
    public const string UnknownClients = "  clients   as in the backup; repeat each later `etcdctl client add` and `etcdctl client remove`";

    private const int MostUsersShown = 20;

    public static IEnumerable<string> Of(SourceData data)
    {
        (StoredContent content, long revision) = (data.Content, data.RaisedRevision);
        if (data.LaterClients is { Removed: [_, ..] removed })
            yield return $"  clients   removed after that moment, and still removed: {string.Join(", ", removed)}";
        if (data.LaterClients is { Demoted: [_, ..] demoted })
            yield return $"  clients   lost the role root later, and still lack it: {string.Join(", ", demoted.Select(GoString.Quote))}";
        if (data.LaterClients is { WithLaterPassword: [_, ..] changed })
            yield return $"  clients   got a new password later, and keep it: {string.Join(", ", changed.Select(GoString.Quote))}";
        if (data.LaterClients is { Added: [_, ..] added })
            yield return $"  clients   added after that moment; repeat `etcdctl client add` for: {string.Join(", ", added)}";
        yield return $"  revision  raised to {revision} and marked compacted, so that watchers read everything again";
        string more = content.Users.Count > MostUsersShown ? $" and {content.Users.Count - MostUsersShown} more" : "";
        string restored =
            data.LaterClients is { WithLaterPassword: [_, ..] } or { WithoutPassword: [_, ..] } ? "roles" : "passwords and roles";
        string users = content.Users.Count == 0 ? "none"
            : $"{string.Join(", ", content.Users.Take(MostUsersShown))}{more}, with the {restored} of that moment";
        yield return $"  users     {users}; authentication is {(content.IsAuthEnabled ? "on" : "off")}";
        yield return "  leases    "
            + (content.Leases == 0 ? "none" : $"{content.Leases}, with their keys and locks; each has at least the time that it had left");
        if (data.V2.HasKeys)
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
