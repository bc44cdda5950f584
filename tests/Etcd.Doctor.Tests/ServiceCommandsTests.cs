using Etcd.TestKit;

namespace Etcd.Doctor.Tests;

public sealed class ServiceCommandsTests
{
    [Fact]
    public void MemberThatIsDown_ForACallerWithTheFilesOfDir_GetsTheCommandWithoutAUnit()
    {
        using var folder = new TempDirectory();
        string certificate = Path.Combine(folder.Path, "client", "client.pem"), settings = Path.Combine(folder.Path, "etcd.yaml");
        var diagnosis = Diagnosis.Of(Clusters.With(Clusters.Dead), ["etcdctl"]);
        Assert.Same(diagnosis, ServiceCommands.Adapt(diagnosis, certificate));

        File.WriteAllText(settings, "");

        Assert.Same(diagnosis, ServiceCommands.Adapt(diagnosis, certificate: ""));
        Finding found = Assert.Single(ServiceCommands.Adapt(diagnosis, certificate).Findings);
        Assert.Equal("if the member was set up with --dir, run `etcd --config-file DIR/etcd.yaml` instead of systemctl", found.Fix);
        Assert.Equal(Cures.StartService, found.Cure);
    }
}
