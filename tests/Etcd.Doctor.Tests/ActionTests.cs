using Etcd.Doctor.Actions;
using Etcd.TestKit;

namespace Etcd.Doctor.Tests;

/// <summary>Each deployment has a command of its own for each action.</summary>
public sealed class ActionTests
{
    private const string NeedsService = "systemctl|--unit";

    [Fact]
    public void EachAction_OfAPod_RunsOnItsNodeOrThroughKubectl() => Assert.All(Enum.GetValues<MachineAction>(), static action =>
    {
        Instruction step = Deployment.Of(["etcd-1.etcd-peers.shop.svc"], mayLackService: true).Render(action, "argument");

        Assert.DoesNotMatch($"{NeedsService}|--dir", step.Command + step.Note);
        Assert.Matches("^(kubectl --namespace shop |the node of pod etcd-1)", string.Concat(step.Machines) + step.Command);
    });

    [Fact]
    public void EachAction_OutsideLinux_SaysWhatToDoWithoutLinuxsPrograms() => Assert.All(Enum.GetValues<MachineAction>(), static action =>
    {
        Instruction step = new LocalProcesses().Render(action, "argument");

        Assert.NotEmpty(step.Command + step.Note);
        Assert.DoesNotMatch(@"\b(systemctl|journalctl|timedatectl|apt|ionice|ss)\b|/proc|/etc", step.Command + step.Note);
    });

    [Fact]
    public void EachAction_ThatNeedsTheService_SaysWhatToDoWithoutIt() => Assert.All(Enum.GetValues<MachineAction>(), static action =>
    {
        Instruction packaged = Deployment.Of(["m"]).Render(action, "argument");
        Instruction byHand = Deployment.Of(["m"], mayLackService: true).Render(action, "argument");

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
        Assert.Equal("if the member was set up with --dir, run `etcd --config-file DIR/etcd.yaml` instead of systemctl", found.Fix);
        Assert.Equal("timeout 20 systemctl start etcd || journalctl --unit=etcd --lines=50", found.Cure);
    }
}
