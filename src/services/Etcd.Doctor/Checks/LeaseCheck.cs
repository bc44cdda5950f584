using System.Globalization;
using Etcd.Doctor.Facts;
using Etcd.Foundation.Health;

namespace Etcd.Doctor.Checks;

/// <summary>Leases whose time is over and that still exist, with their keys: locks of dead holders stay taken.</summary>
internal static class LeaseCheck
{
    public static IEnumerable<Finding> Of(ClusterFacts facts, Commands commands) => facts.OverdueLeases.Select(lease =>
    {
        string id = lease.LeaseId.ToString("x16", CultureInfo.InvariantCulture);
        return new Finding("leases", Severity.Warning, $"lease {id} ended {lease.Seconds} s ago, and its keys are still there")
        {
            Since = facts.AskedAt - TimeSpan.FromSeconds(lease.Seconds),
            Command = commands.Anywhere("lease", "revoke", id),
        };
    });
}
