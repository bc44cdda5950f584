using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop;

/// <summary>One member of ours archives a cluster that Debian's etcd leads.</summary>
public sealed class ArchiveTests
{
    [Fact]
    public async Task GoLeads_OurFollowerArchives_AndGoTakesExportAndDirectory()
    {
        using var folder = new TempDirectory();
        string url = $"file://{Directory.CreateDirectory(folder.Combine("archive")).FullName}", snapshot = folder.Combine("export.db");
        string go = EtcdProgram.Debian();
        // The long election timeout keeps it from leading.
        string[] ourFlags = ["--archive-url", url, "--archive-proof-interval", "1s", "--election-timeout", "20000"];
        using var cluster = new ProcessCluster([new(go, []), new(go, []), new MemberPlan(EtcdProgram.Ours, ourFlags)]);
        (EtcdProcess first, EtcdProcess ours) = (cluster.Members[0], cluster.Members[2]);
        if (cluster.Leader() == ours)
            ours.Ctl.Run("move-leader", $"{ProcessCluster.IdOf(first):x}");
        await WaitForAsync(ours, "archived a base");

        string lease = first.Ctl.Run("lease", "grant", "600").Split(' ')[1];
        first.Ctl.Run("put", "leased", "1", "--lease", lease);
        first.Ctl.Run("user", "add", "alice:secret");
        first.Ctl.Run("put", "plain", "2");
        await WaitForAsync(ours, "\"msg\":\"proved the archive\",\"revision\":3");
        Assert.NotSame(ours, cluster.Leader());

        RealTool.Run(OurProgram.Native("etcdutl"), ["archive", "export", url, snapshot]).Succeeded();
        string peer = $"http://127.0.0.1:{Ports.Next()}", data = folder.Combine("restored");
        first.Ctl.Run(
            "snapshot", "restore", snapshot, "--data-dir", data, "--initial-cluster", $"default={peer}", "--initial-advertise-peer-urls", peer);
        using (var restored = new EtcdProcess(go, data))
        {
            restored.Start();
            Assert.Equal("leased\n1\nplain\n2\n", restored.Ctl.Run("get", "", "--from-key"));
            Assert.Equal("alice\n", restored.Ctl.Run("user", "list"));
            Assert.Contains(lease, restored.Ctl.Run("lease", "list"), StringComparison.Ordinal);
        }

        ours.Stop();
        string peerUrl = ours.Flags[ours.Flags.ToList().LastIndexOf("--listen-peer-urls") + 1];
        using var back = new EtcdProcess(go, ours.DataDirectory, "m3", "--listen-peer-urls", peerUrl);
        back.Start();
        Assert.Equal("plain\n2\n", back.Ctl.Run("get", "plain"));
    }

    private static Task WaitForAsync(EtcdProcess member, string line) => Wait.ForTextAsync(() => member.Log, line);
}
