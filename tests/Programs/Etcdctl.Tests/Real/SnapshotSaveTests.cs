using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcdctl.Tests.Real;

/// <summary>A snapshot has every acknowledged write, or the earlier file stays.</summary>
[SystemTest]
public sealed class SnapshotSaveTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Save_MemberWithoutAQuorum_NeedsAnotherEndpointOrTheFlag(bool isOurs)
    {
        string program = isOurs ? EtcdProgram.Ours : EtcdProgram.Debian();
        using var cluster = new ProcessCluster([program, program]);
        using var folder = new TempDirectory();
        using EtcdProcess healthy = EtcdProcess.StartNew(folder, program);
        healthy.Ctl.Run("put", "of-the-healthy-member", "1");
        cluster.Members[1].Kill();
        string path = folder.Combine("backup.db"), survivor = cluster.Members[0].Endpoint;
        File.WriteAllText(path, "the earlier backup");

        ToolResult rejected = await Tool.RunAsync("snapshot", "save", path, "--endpoints", survivor);

        Assert.Equal((5, "the earlier backup"), (rejected.Code, File.ReadAllText(path)));
        Assert.Contains("--allow-stale", rejected.Error, StringComparison.Ordinal);
        Assert.Equal(0, (await Tool.RunAsync("snapshot", "save", path, "--endpoints", $"{survivor},{healthy.Endpoint}")).Code);
        Assert.Contains("of-the-healthy-member", File.ReadAllText(path), StringComparison.Ordinal);
        Assert.Equal(0, (await Tool.RunAsync("snapshot", "save", path, "--endpoints", survivor, "--allow-stale")).Code);
        Assert.DoesNotContain("of-the-healthy-member", File.ReadAllText(path), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Save_InAMixedCluster_PrefersTheMemberThatAddsTheV2Keys()
    {
        using var cluster = new ProcessCluster([EtcdProgram.Debian(), EtcdProgram.Ours], "--enable-v2");
        using var folder = new TempDirectory();
        (string go, string ours) = (cluster.Members[0].Endpoint, cluster.Members[1].Endpoint);

        ToolResult saved = await Tool.RunAsync("snapshot", "save", folder.Combine("backup.db"), "--endpoints", $"{go},{ours}");

        Assert.Equal(0, saved.Code);
        Assert.Contains(ours, saved.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(go, saved.Error, StringComparison.Ordinal);
    }
}
