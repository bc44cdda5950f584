using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Clients;
using Etcd.Protocol.Certificates;

namespace Etcd.Enrollment.Rotating;

/// <summary>Finds the clients that would be cut off if the members dropped the old CA.</summary>
/// <remarks>A certificate of the new CA does not prove that its program trusts that CA. The <see cref="Bridge"/> is for that.</remarks>
internal static class OldCallers
{
    private static readonly Fixes s_byOperator = new("with its settings, run: etcdctl client renew", "there, run: etcdctl client renew");

    // An address does not show whether a pod had the Secret there, or a machine has a copy of it.
    private static readonly Fixes s_byLeader = new(
        "the leader renews the one in its Secret within seconds; to end any other key, delete that Secret and run helm upgrade",
        "if that is a pod that has ended, --skip-clients does it no harm; replace any copy of its Secret");

    /// <param name="clients">All clients, connected or not, with their listed keys: one for each machine.</param>
    /// <param name="visits">Of all members.</param>
    /// <param name="hasSecret">Whether the leader of a StatefulSet renews that client's certificate.</param>
    public static IEnumerable<Obstacle> Among(
        IReadOnlyDictionary<string, string[]> clients, IReadOnlyList<CallerVisit> visits, Func<string, bool> hasSecret)
    {
        Fixes FixesOf(string name) => hasSecret(name) ? s_byLeader : s_byOperator;
        string WhyAbsent(string name) => $"it has no certificate of the new CA; {FixesOf(name).ForKey}";

        HashSet<string> renewed = Renewed(visits);
        HashSet<string> absent = [.. clients.Keys.Where(name => !renewed.Contains(name))];
        foreach (string name in absent.Order(StringComparer.Ordinal))
            yield return new Obstacle { Name = name, Reason = WhyAbsent(name) };
        HashSet<string> renewedKeys = [.. visits.Where(static visit => visit.HasNewCa).Select(static visit => visit.Key)];
        foreach (string name in clients.Keys.Except(absent).Order(StringComparer.Ordinal))
        {
            foreach (string key in clients[name].Where(key => !renewedKeys.Contains(key)))
                yield return new Obstacle { Name = name, Reason = $"on the machine with its key {key}, {WhyAbsent(name)}" };
        }
        IEnumerable<IGrouping<(string Name, string Address), CallerVisit>> callers = visits.Where(visit => !absent.Contains(visit.Name))
            .GroupBy(static visit => (visit.Name, visit.Address))
            .OrderBy(static same => same.Key.Name, StringComparer.Ordinal).ThenBy(static same => same.Key.Address, StringComparer.Ordinal);
        foreach (IGrouping<(string Name, string Address), CallerVisit> caller in callers)
        {
            if (WhyOld([.. caller], FixesOf(caller.Key.Name)) is { } reason)
                yield return new Obstacle { Name = caller.Key.Name, Reason = $"at {caller.Key.Address} {reason}" };
        }
    }

    /// <summary>The names for which a member has seen a certificate of the new CA.</summary>
    public static HashSet<string> Renewed(IEnumerable<CallerVisit> visits) =>
        [.. visits.Where(static visit => visit.HasNewCa).Select(static visit => visit.Name)];

    private static string? WhyOld(CallerVisit[] visits, Fixes fixes)
    {
        CallerVisit last = visits.MinBy(static visit => visit.AgeMs)!;
        if (visits.Any(static visit => visit.IsReconnecting))
            return "it was asked to reconnect, to see whether it reads its new certificate";
        if (visits.Any(static visit => visit is { HasNewCa: false, IsConnected: true }))
            return "it is connected with a certificate of the old CA; unless it reads renewed files by itself, restart it";
        return last is { HasNewCa: false, IsSuperseded: false } && last.AgeMs < VisitLog.Recent.TotalMilliseconds
            ? $"it used a certificate of the old CA in the last {VisitLog.Recent.TotalMinutes:0} minutes; {fixes.ForAddress}"
            : null;
    }

    private sealed record Fixes(string ForKey, string ForAddress);
}
