using System.Text.RegularExpressions;

namespace RepositoryRules;

/// <summary>Each server flag that a message advises has a test that follows the advice, or a reason to have none
/// (docs/internals/health.md#advice-is-followed).</summary>
public sealed partial class AdvisedFlagTests
{
    /// <summary>The flags of each test in tests/Programs/Setup that follows advice, by the first word of its name.</summary>
    private static readonly Dictionary<string, string> s_followed = new(StringComparer.Ordinal)
    {
        ["AccessAndEncryption"] = "enable-v2 auth-legacy-clients encryption-key encryption-recovery-key",
        ["ClusterOfGo34"] = "hold-cluster-version",
        ["LearnerLimit"] = "max-learners",
        ["MemberThatTheQuorumNeeds"] = "wal-dir",
        ["PlainCluster"] = "cert-file peer-trusted-ca-file",
        ["PlainMember"] = "initial-cluster initial-cluster-state",
        ["Quota"] = "quota-backend-bytes",
        ["ReplacedMember"] = "other-names",
        ["RequestLimits"] = "max-request-bytes max-txn-ops",
        ["Unsealing"] = "seal-keys",
        ["Values"] = "archive-retention archive-proof-interval audit-log-maxsize memory-limit leader-priority auto-compaction-retention",
        ["VoterThatNeverCame"] = "force-new-cluster",
        ["WeakSettings"] = "archive-url auto-tls cipher-suites client-cert-auth listen-client-urls peer-cert-allowed-cn tls-max-version "
            + "audit-log-path",
    };

    private static readonly Dictionary<string, string> s_excused = new(StringComparer.Ordinal)
    {
        ["the fix takes back a setting with which the member has not started"] =
            "audit-policy-file limits-file memory-mlock tls-min-version managed-dir",
        ["the fix is for a member that has no data yet"] = "name data-dir initial-advertise-peer-urls",
        ["the message means a tool's flag of the same name"] = "config-file force proxy",
        ["the fix is for Go's etcd, before the move"] = "trusted-ca-file",
    };

    [Fact]
    public void Flag_ThatAMessageAdvises_IsFollowedOrExcused()
    {
        string reference = File.ReadAllText(Repository.Combine("docs/reference/flags.md"));
        string[] known = [.. s_followed.Values.Concat(s_excused.Values).SelectMany(static flags => flags.Split(' '))];

        IEnumerable<string> unknown =
            from path in Repository.Sources("src").Concat(Repository.Sources("apps"))
            where !path.Contains("/FlagTables/", StringComparison.Ordinal)
            from line in File.ReadLines(path)
            where !line.TrimStart().StartsWith("//", StringComparison.Ordinal)
            from flag in Advice().Matches(line).Select(static match => match.Groups["flag"].Value)
            where !known.Contains(flag) && reference.Contains($"\n| `{flag}` |", StringComparison.Ordinal)
            select $"--{flag} in {Path.GetFileName(path)}";

        Assert.Empty(unknown);
    }

    [Fact]
    public void Test_InTheTable_Exists()
    {
        string tests = string.Concat(Repository.Sources("tests/Programs/Setup").Select(File.ReadAllText));
        Assert.All(s_followed.Keys, name => Assert.Contains($"Task {name}_", tests, StringComparison.Ordinal));
    }

    /// <summary>A verb shortly before a flag, or a setting of the security check.</summary>
    [GeneratedRegex(
        """(\b(raise|lower|set|add|remove|change|give|start|restart)\b[^";:.]{0,40}?--|(\[new|\.Setting)\(")(?<flag>[a-z0-9-]+)""",
        RegexOptions.ExplicitCapture)]
    private static partial Regex Advice();
}
