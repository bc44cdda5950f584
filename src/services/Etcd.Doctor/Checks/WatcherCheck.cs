using Etcd.Doctor.Facts;
using Etcd.Foundation.Health;
using Etcd.Foundation.Remedies;

namespace Etcd.Doctor.Checks;

/// <summary>Clients that watch keys and do not read what they are sent.</summary>
internal static class WatcherCheck
{
    private const string SlowWatchers = "etcd_debugging_mvcc_slow_watcher_total";

    public static IEnumerable<Finding> Of(ClusterFacts facts, Commands commands)
    {
        _ = commands;
        foreach (MemberFacts member in facts.Answering.Where(static member => member.Metrics.Sum(SlowWatchers) > 0))
        {
            int port = Uri.TryCreate(member.Endpoint, UriKind.Absolute, out Uri? url) ? url.Port : 2379;
            double count = member.Metrics.Sum(SlowWatchers);
            string who = member.IsOurs ? $"{member.Endpoint}/console/leases names the clients" : "look for a client that does not read";
            yield return new Finding("watchers", Severity.Warning, $"member {member.Title} has {(count > 1 ? $"{count:0} watchers that lag" : "a watcher that lags")}; {who}")
            {
                Member = member.Title,
                MayPass = true,
                Action = MachineAction.ListConnections,
                ActionArgument = $"{port}",
                Machine = member.Machine,
            };
        }
    }
}
