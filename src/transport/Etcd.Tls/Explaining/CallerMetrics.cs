using Etcd.Foundation.Metrics;
using Etcd.Tls.Explaining;

namespace Etcd.Tls;

/// <summary>Shows the callers of TLS listeners as metrics, for operators and <c>etcdctl pki rotate</c>.</summary>
public static class CallerMetrics
{
    public static void Register(IReadOnlyList<TlsPolicy> policies, MetricRegistry registry)
    {
        registry.AddSampledInfo(
            "etcd_tls_caller_info", "Callers with a certificate that are connected, or connected in the last 90 minutes.",
            ["address", "common_name", "issuer", "side"],
            () => Rows(static table => table.Accepted, static (caller, side) => [caller.Address, caller.Name, caller.Detail, side]));
        registry.AddSampledInfo(
            "etcd_tls_rejected_caller_info", "Callers whose handshake failed because of a certificate in the last 10 minutes.",
            ["address", "cause", "common_name", "side"],
            () => Rows(static table => table.Rejected, static (caller, side) => [caller.Address, caller.Detail, caller.Name, side]));

        IEnumerable<string[]> Rows(Func<CallerTable, IReadOnlyList<Caller>> callers, Func<Caller, string, string[]> labels) =>
            policies.SelectMany(policy =>
                callers(policy.CallerTable).Select(caller => labels(caller, policy.Settings.Side == TlsSide.Peer ? "peer" : "client")));
    }
}
