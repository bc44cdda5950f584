using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop;

/// <summary>With <c>--max-cluster-version</c>, that release of Go's etcd opens the data of a cluster that it never was in.</summary>
public sealed class VersionCapTests
{
    [Fact]
    public void NewCluster_CappedAt35_IsOpenedByGo35()
    {
        using var folder = new TempDirectory();
        using var member = new EtcdProcess(EtcdProgram.Ours, Path.Combine(folder.Path, "data"));
        member.Wrapper = ["env", "ETCD_MAX_CLUSTER_VERSION=3.5"];
        member.Start();
        member.Ctl.Run("put", "k", "v");
        member.Stop();

        member.Start(RealTool.RequireEtcd35("etcd"));

        Assert.Equal("v", member.Ctl.Run("get", "k", "--print-value-only").Trim());
    }
}
