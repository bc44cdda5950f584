using Etcd.Foundation.Health;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Tests.Encrypting;

namespace Etcd.Simulation.Tests.Repairing;

public sealed class DiskRoomTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Disk_NearlyFullBeforeAWriteFails_IsAnErrorUntilItHasRoom(bool restarts)
    {
        var secrets = new SecretCluster(1, archives: false);
        SimMember lone = secrets.Members[0];
        secrets.WriteSecrets();

        lone.Drive.ReportedFreeBytes = (lone.Options.WalSegmentBytes / 2) - 1;
        if (restarts)
            secrets.Restart(lone);

        Assert.Equal(Severity.Error, LevelOf(lone));
        lone.Drive.ReportedFreeBytes = lone.Options.WalSegmentBytes;
        Assert.Equal(Severity.Ok, LevelOf(lone));
    }

    private static Severity LevelOf(SimMember member) =>
        member.Running!.Health.Run().Single(static result => result.Check == "disk-room").Level;
}
