using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcdutl.Tests.Restore;

/// <summary>Three members that begin with one snapshot, each restored by a command of its own.</summary>
internal static class RestoredCluster
{
    /// <summary>The members are not started.</summary>
    public static async Task<ProcessCluster> PrepareAsync(TempDirectory folder, string snapshot)
    {
        var cluster = new ProcessCluster(folder, [.. Enumerable.Repeat(new MemberPlan(EtcdProgram.Ours, []), 3)], "--logger=zap");
        foreach (string[] member in cluster.InitialCluster.Split(',').Select(static member => member.Split('=')))
        {
            (await Tool.RunAsync(
                "snapshot", "restore", snapshot, "--data-dir", folder.Combine(member[0]), "--name", member[0],
                "--initial-cluster", cluster.InitialCluster, "--initial-advertise-peer-urls", member[1])).Succeeded();
        }
        return cluster;
    }
}
