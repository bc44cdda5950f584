using System.Diagnostics;
using ClusterFaults.Hosts;
using Etcd.Audit.Reading;
using Etcd.TestKit.Histories;

namespace ClusterFaults.History;

/// <summary>The members' audit logs, on the disks that fill up, must account for every acknowledged put.</summary>
internal static class AuditCheck
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(30);

    public static string Flag => $"--audit-log-path={MemberProcess.DataDirectoryMark}/audit/audit.log";

    /// <summary>The members still run, so their last lines may be on their way.</summary>
    /// <returns>One sentence for each contradiction.</returns>
    public static async Task<IReadOnlyList<string>> JudgeAsync(TestCluster cluster, Load load)
    {
        for (var waited = Stopwatch.StartNew(); ; await Task.Delay(200))
        {
            AuditFile[] files =
            [
                .. cluster.Members.SelectMany(static member =>
                    Directory.GetFiles(Path.Combine(member.DataDirectory, "audit"), "audit*.log"))
                    .Select(static path => new AuditFile(path, () => File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite))),
            ];
            IReadOnlyList<string> problems = AuditJudge.Judge(files, load.Puts.Select(static put => (put.HeaderRevision, put.Key)));
            if (problems.Count == 0 || waited.Elapsed > s_limit)
                return problems;
        }
    }
}
