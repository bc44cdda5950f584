using Etcd.Enrollment.Clients;
using Etcd.Protocol.Certificates;

namespace Etcd.Enrollment.Rotating;

/// <summary>Finds the clients that would be cut off if the members showed certificates of the new CA, or dropped the old one.</summary>
/// <remarks>A client gets the new CA together with its certificate from it, so such a certificate proves both.</remarks>
internal static class OldCallers
{
    private const string NotRenewed = "it has no certificate of the new CA; with its settings, run: etcdctl client renew";

    /// <param name="clients">Names of all clients, connected or not.</param>
    /// <param name="visits">Of all members.</param>
    public static IEnumerable<Obstacle> Among(IEnumerable<string> clients, IReadOnlyList<CallerVisit> visits)
    {
        HashSet<string> renewed = [.. visits.Where(static visit => visit.HasNewCa).Select(static visit => visit.Name)];
        HashSet<string> absent = [.. clients.Where(name => !renewed.Contains(name))];
        foreach (string name in absent.Order(StringComparer.Ordinal))
            yield return new Obstacle { Name = name, Reason = NotRenewed };
        IEnumerable<IGrouping<(string Name, string Address), CallerVisit>> callers = visits.Where(visit => !absent.Contains(visit.Name))
            .GroupBy(static visit => (visit.Name, visit.Address))
            .OrderBy(static same => same.Key.Name, StringComparer.Ordinal).ThenBy(static same => same.Key.Address, StringComparer.Ordinal);
        foreach (IGrouping<(string Name, string Address), CallerVisit> caller in callers)
        {
            if (WhyOld([.. caller]) is { } reason)
                yield return new Obstacle { Name = caller.Key.Name, Reason = $"at {caller.Key.Address} {reason}" };
        }
    }

    private static string? WhyOld(CallerVisit[] visits)
    {
        CallerVisit last = visits.MinBy(static visit => visit.AgeMs)!;
        if (visits.Any(static visit => visit is { HasNewCa: false, IsConnected: true }))
            return "it is connected with a certificate of the old CA; give it the renewed files, and restart it";
        return last is { HasNewCa: false, IsSuperseded: false } && last.AgeMs < VisitLog.Recent.TotalMilliseconds
            ? $"it used a certificate of the old CA in the last {VisitLog.Recent.TotalMinutes:0} minutes; there, run: etcdctl client renew"
            : null;
    }
}
