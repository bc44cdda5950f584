using Etcd.Foundation;
using Etcd.Foundation.Health;
using Etcd.Tls.Explaining;

namespace Etcd.Tls;

/// <summary>Declares the callers whose handshakes fail because of a certificate. They are cut off from a cluster that works.</summary>
public static class CallerHealth
{
    /// <param name="readLog">A command that prints the server's recent log.</param>
    public static void Declare(IReadOnlyList<TlsPolicy> policies, HealthChecks health, string readLog) => health.Add(
        "tls-callers", HealthRisk.Clients,
        () => policies.SelectMany(policy =>
            ProblemsOf(policy.CallerTable.Rejected, policy.Settings.Side, name => policy.Registry?.HasClient(name) == true, readLog)));

    internal static IEnumerable<HealthProblem> ProblemsOf(
        IReadOnlyList<Caller> rejected, TlsSide side, Func<string, bool> isClient, string readLog) => rejected
        .OrderBy(static caller => (caller.Address, caller.Name))
        .GroupBy(static caller => caller.Detail)
        .Select(same => new HealthProblem(Severity.Warning, Summarize(same.Key, side == TlsSide.Peer ? "peer" : "client"))
        {
            Cause = "in the last 10 minutes: " + string.Join(
                ", ", same.Select(static caller => $"{(caller.Name.Length > 0 ? $"\"{caller.Name}\"" : "a caller")} at {caller.Address}")),
            Fix = FixOf(same.First(), isClient, readLog),
            NamesUsers = side != TlsSide.Peer,
        });

    private static string Summarize(string rule, string port) => rule switch
    {
        nameof(TlsRule.RemoteAlert) => $"has callers at its {port} port that reject its certificate",
        nameof(TlsRule.UnknownAuthority) => $"rejects callers at its {port} port whose certificates are from a CA that it does not trust",
        nameof(TlsRule.Expired) => $"rejects callers at its {port} port whose certificates have expired",
        nameof(TlsRule.NotYetValid) => $"rejects callers at its {port} port whose certificates are not valid yet",
        nameof(TlsRule.Revoked) => $"rejects callers at its {port} port whose certificates are revoked",
        _ => $"rejects the certificates of callers at its {port} port ({rule})",
    };

    private static string FixOf(Caller caller, Func<string, bool> isClient, string readLog)
    {
        // That log line has the certificate, the flag and the fix.
        string logLine = ShellLine.Of($"{readLog:ready} | grep 'rejected connection' | grep -F {caller.Address}");
        return caller switch
        {
            { Detail: nameof(TlsRule.RemoteAlert) } => $"give them the present CA file and restart them; for other causes: {logLine}",
            // The name is only a claim. That is safe, because the operator takes the new files to the real client.
            { Detail: nameof(TlsRule.Expired) or nameof(TlsRule.UnknownAuthority) } when isClient(caller.Name) =>
                ShellLine.Of($"etcdctl client add {caller.Name:operand}"),
            _ => logLine,
        };
    }
}
