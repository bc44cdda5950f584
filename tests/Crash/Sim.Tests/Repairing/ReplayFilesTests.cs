using Etcd.Foundation.Health;
using Etcd.Server.Boot;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Tests.Encrypting;

namespace Etcd.Simulation.Tests.Repairing;

/// <summary>A lone member with v2 keys loses files that only a start reads.</summary>
public sealed class ReplayFilesTests
{
    [Theory]
    [InlineData("snap files")]
    [InlineData("snap bytes")]
    [InlineData("older segments")]
    public void Loss_WhileItRuns_IsReplacedByASnapshot(string lost)
    {
        SecretCluster secrets = StartAndLose(lost, repairsItself: true);
        secrets.Cluster.Idle(35);
        Assert.Equal(Severity.Ok, LevelOf(secrets));

        secrets.Restart(secrets.Members[0]);

        secrets.AssertSecrets(secrets.Members[0]);
    }

    [Theory]
    [InlineData("snap files", false)]
    [InlineData("snap bytes", false)]
    [InlineData("older segments", false)]
    [InlineData("middle segment", true)]
    [InlineData("last segment", true)]
    public void Loss_ThatIsNotReplaced_IsAnError(string lost, bool repairsItself)
    {
        SecretCluster secrets = StartAndLose(lost, repairsItself);
        secrets.Cluster.Idle(35);
        Assert.Equal(Severity.Error, LevelOf(secrets));
    }

    [Fact]
    public void Gap_AmongSegmentsBeforeTheSnapshot_IsNoLoss()
    {
        var secrets = new SecretCluster(1, archives: false, static options => options with { SnapshotCount = 5, MaxWalFiles = 100 });
        SimMember lone = secrets.Members[0];
        secrets.WriteSecrets();
        while (FilesOf(lone, isSnap: false).Length < 5)
            secrets.Cluster.Write(2);

        lone.Disk.DeleteFile(FilesOf(lone, isSnap: false)[1]);
        secrets.Cluster.Idle(35);

        Assert.Equal(Severity.Ok, LevelOf(secrets));
        secrets.Restart(lone);
        secrets.AssertSecrets(lone);
    }

    [Fact]
    public void SnapFiles_LostBeforeAStart_ItStartsOnlyWhenTheV2KeysAreGivenUp()
    {
        const string Mark = "/data/member/has-v2-keys";
        SecretCluster secrets = StartAndLose("snap files", repairsItself: true);
        SimMember lone = secrets.Members[0];
        lone.HasWrongData = true;
        secrets.Restart(lone);
        Assert.Contains($"delete {Mark}", Assert.IsType<BootException>(lone.BootFailure).Fix, StringComparison.Ordinal);

        lone.Disk.DeleteFile(Mark);
        secrets.Restart(lone);

        Assert.Equal((true, false), (lone.Running!.Kv.KeyCount > 0, lone.Running.V2.HasKeys));
    }

    private static Severity LevelOf(SecretCluster secrets) =>
        secrets.Members[0].Running!.Health.Run().Single(static result => result.Check == "start-log").Level;

    private static SecretCluster StartAndLose(string lost, bool repairsItself)
    {
        bool isSnap = lost.StartsWith("snap", StringComparison.Ordinal);
        var secrets = new SecretCluster(1, archives: false, options => options with
        {
            RepairsItself = repairsItself,
            SnapshotCount = isSnap ? 5UL : 100_000,
        });
        SimMember lone = secrets.Members[0];
        secrets.WriteSecrets();
        do
            secrets.Cluster.Write(2);
        while (!isSnap && FilesOf(lone, isSnap).Length < 3);
        secrets.Cluster.Idle(1);
        Assert.Equal(Severity.Ok, LevelOf(secrets));
        string[] files = FilesOf(lone, isSnap);
        foreach (string path in files[lost switch { "older segments" => ..^1, "middle segment" => 1..2, "last segment" => ^1.., _ => .. }])
        {
            if (lost == "snap bytes")
                DamagedCluster.Overwrite(lone, path, 40, 0xFF, 0xFF);
            else
                lone.Disk.DeleteFile(path);
        }
        lone.Disk.SyncDirectory(Path.GetDirectoryName(files[0])!);
        return secrets;
    }

    private static string[] FilesOf(SimMember member, bool isSnap)
    {
        (string folder, string suffix) = isSnap ? (member.Options.SnapDirectory, ".snap") : (member.Options.LogDirectory, ".wal");
        return [.. member.Disk.List(folder).Where(name => Path.GetExtension(name) == suffix).Select(name => Path.Combine(folder, name))];
    }
}
