using Etcd.Pki.Managed;
using Etcd.Store.Auth;

namespace Etcd.Enrollment.Clients;

/// <summary>Reads the clients' quotas from the users and roles.</summary>
public static class StoredQuotas
{
    /// <summary>One quota for each prefix, from the clients that exist. Where several name a prefix, the smallest figures hold.</summary>
    public static IEnumerable<(string Prefix, long? Bytes, long? Keys)> InForce(AuthView auth) => AllIn(auth)
        .Where(quota => auth.HasRole(quota.Owner.Client, quota.Owner.Name))
        .GroupBy(static quota => quota.Prefix, StringComparer.Ordinal)
        .OrderBy(static same => same.Key, StringComparer.Ordinal)
        .Select(static same => (same.Key, same.Min(static quota => quota.Bytes), same.Min(static quota => quota.Keys)));

    /// <summary>Also those of a client whose user or role was deleted by hand.</summary>
    internal static IEnumerable<ClientQuota> AllIn(AuthView auth) =>
        (auth.Roles.GetValueOrDefault(ClientQuota.RoleName)?.KeyPermission ?? [])
        .Select(static line => ClientQuota.Parse(line.Key.ToStringUtf8())).OfType<ClientQuota>();
}
