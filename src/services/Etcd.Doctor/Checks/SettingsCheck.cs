using Etcd.Doctor.Facts;
using Etcd.Foundation.Health;

namespace Etcd.Doctor.Checks;

/// <summary>Settings by which the cluster would behave differently depending on which member leads or takes a request.</summary>
internal static class SettingsCheck
{
    private const string Name = "settings", Info = "etcd_server_shared_setting_info", LimitsFile = "limits-file";

    public static IEnumerable<Finding> Of(ClusterFacts facts, Commands commands)
    {
        var settings = facts.Answering
            .SelectMany(static member => member.Metrics.All(Info), static (member, sample) => (Member: member, Sample: sample))
            .GroupBy(static each => each.Sample.Label("flag"), StringComparer.Ordinal);
        foreach (var setting in settings)
        {
            IGrouping<string, MemberFacts>[] values = [.. setting
                .GroupBy(static each => each.Sample.Label("value"), static each => each.Member, StringComparer.Ordinal)
                .OrderBy(static same => same.Count())];
            if (values.Length == 1)
                continue;
            MemberFacts odd = values[0].First();
            string where = string.Join("; ", values.Select(static same => $"{Describe(same.Key)} on {Names(same)}"));
            bool isOfQuotas = setting.Key == LimitsFile && values.All(static same => same.Key != "not set");
            yield return new Finding(Name, Severity.Warning, $"the members differ in --{setting.Key}: {where}")
            {
                Member = values[0].Count() == 1 ? odd.Title : "",
                Fix = isOfQuotas ? "write the same quotas into each member's file; a running member reads it again"
                    : $"{AdviceOn(setting.Key)}, and restart those that you change one at a time",
                Command = isOfQuotas ? "" : commands.Anywhere("member", "ok-to-stop", odd.Title),
            };
        }
    }

    public static bool IsOn(MemberFacts member, string flag) =>
        member.Metrics.All(Info).Any(sample => sample.Label("flag") == flag && sample.Label("value") == "true");

    public static IEnumerable<string> NotChecked(ClusterFacts facts) => facts.Answering.SelectMany(static one => one.Metrics.All(Info))
        .Where(static sample => sample.Label("value").StartsWith("jwt HS", StringComparison.Ordinal)).Skip(1).Any()
            ? ["whether all members have the same secret in --auth-token"]
            : [];

    /// <summary>The data or the clients may already exceed the smaller of two limits, and <c>--ca-dir</c> needs its files.</summary>
    private static string AdviceOn(string flag) => flag switch
    {
        "quota-backend-bytes" or "max-request-bytes" or "max-txn-ops" or "max-learners" => "give all members the largest of these values",
        "ca-dir" => "run `etcd adopt` for the members that lack it",
        "listen-metrics-urls" => "give each member a port for metrics at its own address, or monitoring misses it",
        _ => "give all members the same",
    };

    /// <summary>A member reports a list only by its checksum, because its metrics may be public.</summary>
    private static string Describe(string value) =>
        value.Split(' ') is ["list", var checksum] ? $"a list with the checksum {checksum}" : value;

    private static string Names(IEnumerable<MemberFacts> members) =>
        string.Join(", ", members.Select(static member => member.Title).Order(StringComparer.Ordinal));
}
