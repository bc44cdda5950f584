using Etcd.Bolt;
using Etcd.Foundation.Files;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace ApiResponses;

/// <summary>Our diagnoses beside Go's members.</summary>
public sealed class DoctorTests
{
    /// <summary>Go's etcd rejects a hash at the revision of its last compaction, or takes one from before that compaction.</summary>
    [Theory]
    [MemberData(nameof(DisputeTests.Programs), MemberType = typeof(DisputeTests))]
    public void IdleCluster_CompactedAtItsRevision_IsCompared(string program)
    {
        using var cluster = new ProcessCluster([EtcdProgram.Ours, GoProgram.Find(program).Path]);
        string[] changes = ["put a 1", "put a 2", "del a", "put a 3", "put b 1", "del b"];

        foreach ((int index, string change) in changes.Index())
        {
            cluster.Members[1].Ctl.Run(change.Split(' '));
            cluster.Members[1].Ctl.Run("compaction", $"{index + 2}", "--physical");
            cluster.Members[0].Ctl.Run("get", "a");

            string report = Ask(cluster.Members[0], "doctor");
            Assert.Matches("healthy|runs etcd", report);
            Assert.DoesNotMatch("(same|different) data", report);
        }
    }

    /// <summary>No hash covers leases, and the keys differ only once the lease ends.</summary>
    [Theory]
    [MemberData(nameof(DisputeTests.Programs), MemberType = typeof(DisputeTests))]
    public void Lease_ThatOneMemberLacks_IsReported(string program)
    {
        string go = GoProgram.Find(program).Path;
        using var cluster = new ProcessCluster([go, go, EtcdProgram.Ours]);
        EtcdProcess odd = cluster.Members[0];
        string lease = odd.Ctl.Run("lease", "grant", "900").Split(' ')[1];
        odd.Ctl.Run("put", "a", "1", $"--lease={lease}");
        odd.Stop();
        using (var database = BoltDatabase.Open(RealFileSystem.Instance, Path.Combine(odd.DataDirectory, "member/snap/db")))
        {
            using BoltWriteTransaction writing = database.BeginWrite();
            writing.Bucket("lease"u8).Delete(Convert.FromHexString(lease));
            writing.Commit();
        }
        odd.Start();

        string report = Ask(odd, "doctor");

        Assert.Matches($"different data .*m1: [^;]*lacks lease {lease}.*If that of m[23] ", report.ReplaceLineEndings(" "));
    }

    /// <summary>A member of 3.5 puts AuthStatus into the log, and a member of 3.4 then crashes at every start.</summary>
    [Fact]
    public void Diagnoses_DuringAnUpgradeFrom34_CrashNoMember()
    {
        using var cluster = new ProcessCluster([GoProgram.Find("3.4").Path, GoProgram.Find("3.5").Path]);
        using var scratch = new TempDirectory();
        (EtcdProcess older, EtcdProcess newer) = (cluster.Members[0], cluster.Members[1]);
        newer.Ctl.Run("put", "a", "1");

        foreach (string command in (string[])["doctor", "doctor --before-move", "doctor --security", "member ok-to-stop m1"])
        {
            Assert.Contains("m1", Ask(newer, command), StringComparison.Ordinal);
            Assert.False(older.LastRun.HasExited, command);
        }
        ToolResult rehearsal =
            RealTool.Run("/usr/bin/env", [EtcdProgram.Ours, "rehearse", $"--scratch-dir={scratch.Path}", "--", .. newer.Flags]);

        Assert.True(rehearsal.ExitCode == 0, rehearsal.Output + rehearsal.Error);
        older.Ctl.Run("put", "a", "2");
    }

    private static string Ask(EtcdProcess member, string command)
    {
        ToolResult result =
            RealTool.Run(OurProgram.Native("etcdctl"), [$"--endpoints={member.Endpoint}", "--command-timeout=1m", .. command.Split(' ')]);
        return result.Output + result.Error;
    }
}
