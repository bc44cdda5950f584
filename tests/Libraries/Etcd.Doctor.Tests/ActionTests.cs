using Etcd.Doctor.Facts;
using Etcd.Foundation.Remedies;
using Etcd.TestKit;

namespace Etcd.Doctor.Tests;

/// <summary>Each deployment has a command of its own for each action.</summary>
public sealed class ActionTests
{
    private const string NeedsService = "systemctl|--unit";

    [Fact]
    public void EachAction_OfAPod_RunsOnItsNodeOrThroughKubectl() => Assert.All(Enum.GetValues<MachineAction>(), static action =>
    {
        Remedy step = MemberDeployment.Of([], ["etcd-1.etcd-peers.shop.svc"], mayLackService: true).Render(action, "argument");

        Assert.DoesNotMatch($"{NeedsService}|--dir", step.Command + step.Note);
        Assert.Matches(
            "^(kubectl --namespace shop |the node of pod etcd-1)", string.Concat(step.Machines) + step.Text.Split("read `")[^1]);
    });

    [Fact]
    public void EachAction_OfAContainer_SaysWhatToDoWithoutSystemd() => Assert.All(Enum.GetValues<MachineAction>(), static action =>
    {
        Remedy step = new Containers(["m"]).Render(action, "argument");

        Assert.NotEmpty(step.Text);
        Assert.DoesNotMatch($@"{NeedsService}|\bapt\b|/etc", step.Command + step.Note);
    });

    [Theory]
    [InlineData(0, "systemctl start etcd")]
    [InlineData(1, "start the container")]
    public void MemberThatIsDown_IsStartedAsTheOthersAreRun(int inContainer, string advice)
    {
        var metrics = MetricSamples.Parse($"etcd_disk_backend_near_quota 0\netcd_server_is_in_container {inContainer}\n");
        ClusterFacts facts = Clusters.Healthy with
        {
            Members = [Clusters.Member(1) with { Metrics = metrics }, Clusters.Dead(Clusters.Member(2)), Clusters.Member(3)],
        };

        Finding found = Assert.Single(Diagnosis.Of(facts, ["etcdctl"]).Findings, static one => one.Member == "m2");

        Assert.Contains(advice, found.Command + found.Fix, StringComparison.Ordinal);
    }

    [Fact]
    public void EachAction_OutsideLinux_SaysWhatToDoWithoutLinuxsPrograms() => Assert.All(Enum.GetValues<MachineAction>(), static action =>
    {
        Remedy step = new DesktopProcesses().Render(action, "argument");

        Assert.NotEmpty(step.Command + step.Note);
        Assert.DoesNotMatch(@"\b(systemctl|journalctl|timedatectl|apt|ionice|ss)\b|/proc|/etc", step.Command + step.Note);
    });

    [Fact]
    public void EachAction_ThatNeedsTheService_SaysWhatToDoWithoutIt() => Assert.All(Enum.GetValues<MachineAction>(), static action =>
    {
        Remedy packaged = new SystemdService(["m"], mayLackService: false).Render(action, "argument");
        Remedy byHand = new SystemdService(["m"], mayLackService: true).Render(action, "argument");

        if (packaged.Command.Length == 0)
            return;
        Assert.Equal((byHand.Command, "m", ""), (packaged.Command, packaged.Machines.Single(), packaged.Note));
        Assert.Equal(NeedsService.Split('|').Any(word => byHand.Command.Contains(word, StringComparison.Ordinal)), byHand.Note.Length > 0);
    });

    [Fact]
    public void MemberThatIsDown_ForACallerWithTheFilesOfDir_GetsTheCommandWithoutAUnit()
    {
        using var folder = new TempDirectory();
        string certificate = Path.Combine(folder.Path, "client", "client.pem");
        Assert.False(SetupFolder.Holds(certificate));

        File.WriteAllText(Path.Combine(folder.Path, "etcd.yaml"), "");

        Assert.False(SetupFolder.Holds(certificate: ""));
        Finding found = Assert.Single(Diagnosis.Of(Clusters.With(Clusters.Dead), ["etcdctl"], SetupFolder.Holds(certificate)).Findings);
        Assert.Equal(
            "if the member was started by hand, run its own command instead of systemctl. "
                + "After a set-up with --dir, that is `etcd --config-file DIR/etcd.yaml`",
            found.Fix);
        Assert.Equal("timeout 20 systemctl start etcd || journalctl --unit=etcd --lines=50", found.Command);
    }
}
