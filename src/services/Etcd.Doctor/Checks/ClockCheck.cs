using Etcd.Doctor.Facts;
using Etcd.Foundation.Health;
using Etcd.Foundation.Remedies;

namespace Etcd.Doctor.Checks;

/// <summary>Whether the clocks of the members and of this machine agree. Certificates and log lines depend on them.</summary>
internal static class ClockCheck
{
    // The Date header of HTTP has whole seconds, and servers renew it once a second.
    private static readonly TimeSpan s_tolerance = TimeSpan.FromSeconds(3);

    public static IEnumerable<Finding> Of(ClusterFacts facts, Commands commands)
    {
        _ = commands;
        MemberFacts[] members = [.. facts.Answering.Where(static member => member.ClockAhead is not null)];
        if (members.Length == 0)
            yield break;
        // The clock in the middle is right: one wrong clock among several never is. This machine's own is one of them.
        TimeSpan[] clocks = [.. members.Select(static member => member.ClockAhead!.Value).Append(TimeSpan.Zero).Order()];
        TimeSpan right = clocks[clocks.Length / 2];
        if (clocks.Length > 2 && (TimeSpan.Zero - right).Duration() > s_tolerance)
            yield return Wrong("this machine", "", "", -right);
        foreach (MemberFacts member in members)
        {
            TimeSpan ahead = member.ClockAhead!.Value - (clocks.Length > 2 ? right : TimeSpan.Zero);
            if (ahead.Duration() > s_tolerance)
                yield return Wrong($"member {member.Title}", member.Title, member.Machine, ahead);
        }
    }

    private static Finding Wrong(string whose, string member, string machine, TimeSpan ahead) =>
        new("clocks", Severity.Warning, $"the clock of {whose} is {ahead.Duration().TotalSeconds:0} s {(ahead > TimeSpan.Zero ? "fast" : "slow")}")
        {
            Member = member,
            Action = MachineAction.SynchronizeClock,
            Machine = machine,
        };
}
