using Etcd.Pki.Cluster;
using Etcd.Pki.Text;
using Etcd.TestKit;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Pki.Tests.Cluster;

/// <summary><c>prepare.sh</c> on a folder that stands for a machine, with programs that only note their calls.</summary>
[SystemTest]
public sealed class MachineScriptTests : IDisposable
{
    private const string Log = "var/lib/etcd/default/member/wal/0.wal";

    private readonly TempDirectory _root = new();

    [Theory]
    [InlineData("http://localhost:2380", 1, 0, false)]
    [InlineData("http://localhost:2380", 2, 1, true)]
    [InlineData("http://10.0.0.1:2380", 1, 1, true)]
    [InlineData("https://10.0.0.1:2380", 1, 0, true)]
    public void Store_IsMovedOnlyIfItIsThePackagesUnusedOne(string peerUrl, int revision, int exitCode, bool stays)
    {
        Write(Log, peerUrl);
        Assert.Equal(exitCode, Run("/etc/etcd", revision).ExitCode);
        Assert.Equal(stays, File.Exists(_root.Combine(Log)));
        Assert.Single(Directory.GetFiles(_root.Path, "0.wal", SearchOption.AllDirectories));
    }

    [Fact]
    public void OtherFolder_GetsADropIn()
    {
        Run("/home/ops/etcd").Succeeded();
        Assert.Equal(
            "[Service]\nEnvironmentFile=/home/ops/etcd/etcd.conf\nProtectHome=no\n",
            File.ReadAllText(_root.Combine("etc/systemd/system/etcd.service.d/pki.conf")));
    }

    [Theory]
    [InlineData("as written", 0)]
    [InlineData("edited", 1)]
    public void SwitchUnit_RemovesOnlyTheUnitAsItWasWritten(string installed, int exitCode)
    {
        Write(Log, "https://10.0.0.1:2380");
        Write("lib/systemd/system/etcd.service", "packaged");
        Write("etc/etcd/etcd.service", "as written");
        Write("etc/systemd/system/etcd.service", installed);
        ToolResult result = Run("/etc/etcd", flag: "--switch-unit");
        Assert.Equal(exitCode, result.ExitCode);
        Assert.Equal(exitCode != 0, File.Exists(_root.Combine("etc/systemd/system/etcd.service")));
        Assert.Matches(exitCode == 0 ? @"^systemctl stop etcd\nchown -R etcd:etcd (.|\n)*\nsystemctl start etcd\n$" : "^$", result.Output);
    }

    public void Dispose() => _root.Dispose();

    private ToolResult Run(string installDirectory, int revision = 0, string flag = "")
    {
        var plan = new ClusterPlan { Members = ClusterMember.ParseList("a=10.0.0.1"), Directory = _root.Combine("out") };
        new ClusterSetup(new FakeTimeProvider(TestAuthority.Today), PkiLog.Silent).Apply(plan with { InstallDirectory = installDirectory });
        Directory.CreateDirectory(_root.Path + installDirectory);
        string fakes = $$"""
            systemctl() { echo systemctl "$@"; }
            chown() { echo chown "$@"; }
            etcdctl() { echo '"Revision" : {{revision}}'; }
            """;
        return RealTool.Run("/bin/sh", ["-c", $"{fakes}\nROOT={_root.Path}\n. {_root.Combine("out/a/prepare.sh")}", "sh", flag]);
    }

    private void Write(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_root.Combine(file))!);
        File.WriteAllText(_root.Combine(file), text);
    }
}
