using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Simulation.Cluster;
using Etcd.TestKit.Disks;
using Etcd.TestKit.Keys;

namespace Etcd.Simulation.Tests.Encrypting;

/// <summary>Switching on and rotating: afterwards no file has a plain byte or needs a former key, and nothing is lost.</summary>
public sealed class RewriteTests
{
    [Fact]
    public void SwitchOn_IdleCluster_LeavesNoSecretInAnyFile()
    {
        var secrets = new SecretCluster();
        secrets.WriteSecrets();
        secrets.Cluster.Write(2);
        Assert.All(secrets.Members, static member => Assert.InRange(SecretCluster.FilesWithSecrets(member).Length, 3, 99));
        secrets.SwitchOn();
        secrets.WriteSecrets();
        secrets.Cluster.Write(1);
        secrets.Cluster.Kill();
        secrets.Cluster.Boot();
        secrets.WaitUntilDone();
        Assert.All(secrets.Members, secrets.AssertSecrets);
        Assert.Empty(secrets.Members.SelectMany(SecretCluster.FilesWithSecrets));
    }

    [Theory, SystemTest]
    [InlineData(false)]
    [InlineData(true)]
    public void PowerCut_AtEachDiskOperation_TheNextStartFinishes(bool rotates)
    {
        int operations = 0;
        for (bool wasCut = true; wasCut; operations++)
        {
            var secrets = new SecretCluster(members: 1);
            SimMember member = secrets.Members[0];
            secrets.WriteSecrets();
            if (rotates)
                secrets.SwitchOn();
            IFileSystem before = member.Disk;
            member.Drive.Fail(operations, DiskFault.PowerCut);
            if (rotates)
                member.Process!.Soon("rotate", () => _ = member.Running!.RotateEncryptionKeyAsync(default));
            else
                secrets.Restart(member, secrets.Source);
            secrets.Cluster.Idle(2);
            wasCut = member.Disk != before;
            member.Heal();
            secrets.WaitUntilDone();
            secrets.Restart(member, secrets.Source);
            secrets.AssertSecrets(member);
            Assert.Empty(SecretCluster.FilesWithSecrets(member));
        }
        Assert.InRange(operations, 30, 300);
    }

    [Fact]
    public void Rotate_OperatorsKeyIsReplaced_TheFormerOneIsNoLongerNeeded()
    {
        var secrets = new SecretCluster(members: 1);
        SimMember member = secrets.Members[0];
        secrets.WriteSecrets();
        secrets.SwitchOn();
        string former = member.Running!.Encryption!.Key.Id;
        secrets.Source.Name = "second";
        secrets.Cluster.Idle(61);
        Assert.StartsWith("this member serves, and could not start again: wrong", member.Running.Encryption.Problem?.Message);

        EncryptionStatus begun = secrets.Rotate(member);
        Assert.Equal((false, null, "second"), (begun.IsDone, begun.Problem, begun.Key.KeyNames));
        secrets.WaitUntilDone();
        Assert.Empty(FileSearch.Find(member.Disk, "/data", System.Text.Encoding.ASCII.GetBytes(former)));
        secrets.Restart(member, new MemoryKeySource("second"));
        secrets.AssertSecrets(member);
        Assert.Equal(begun.Key.Id, member.Running!.Encryption!.Key.Id);
    }

    [Fact]
    public void Start_WithANewKeyBeforeTheOld_Rotates()
    {
        var secrets = new SecretCluster(members: 1);
        secrets.WriteSecrets();
        secrets.SwitchOn();
        secrets.Restart(secrets.Members[0], new MemoryKeySource("second"), secrets.Source);
        secrets.WaitUntilDone();
        secrets.Restart(secrets.Members[0], new MemoryKeySource("second"));
        secrets.AssertSecrets(secrets.Members[0]);
    }

    [Fact]
    public void SwitchOn_WithoutAQuorum_EndsWhenItReturns()
    {
        var secrets = new SecretCluster();
        secrets.WriteSecrets();
        secrets.Members[1].Kill();
        secrets.Members[2].Kill();
        secrets.Restart(secrets.Members[0], secrets.Source);
        secrets.Cluster.Idle(60);
        Assert.NotEmpty(secrets.Members[0].Running!.Encryption!.PlainFiles);
        secrets.Restart(secrets.Members[1], secrets.Source);
        secrets.Restart(secrets.Members[2], secrets.Source);
        secrets.WaitUntilDone();
        Assert.Empty(secrets.Members.SelectMany(SecretCluster.FilesWithSecrets));
    }

    [Fact]
    public void SwitchOn_TheQuotaWouldBeExceeded_SaysSoAndGoesOnServing()
    {
        var secrets = new SecretCluster(1, settings: static options => options with { Backend = new() { QuotaBackendBytes = 96 << 10 } });
        SimMember member = secrets.Members[0];
        while (member.Running!.Backend.NeededBytes < 80 << 10)
            secrets.Cluster.Write(1);
        secrets.Restart(member, secrets.Source);
        secrets.Cluster.Write(1);
        Assert.Contains("--quota-backend-bytes=", member.Running!.Encryption!.Problem?.Fix);
        Assert.Equal((0, false), (secrets.Cluster.RejectedPuts, member.Running.Alarms.HasNoSpace));
    }

    [Fact]
    public void SwitchOn_NoRoomForACopy_EndsWhenThereIs()
    {
        var secrets = new SecretCluster(members: 1);
        SimMember member = secrets.Members[0];
        secrets.WriteSecrets();
        secrets.Cluster.Write(30, valueBytes: 1500);
        member.LimitDisk(100 << 10);
        secrets.Restart(member, secrets.Source);
        Assert.Contains("the disk has no room for a copy", member.Running!.Encryption!.Problem?.Message);
        member.LimitDisk(null);
        secrets.Cluster.Idle(40);
        secrets.WaitUntilDone();
        Assert.Empty(SecretCluster.FilesWithSecrets(member));
    }

    [Fact]
    public void Rotate_TheDatabaseStillNeedsAKeyThatIsGone_SaysSo()
    {
        var secrets = new SecretCluster(members: 1);
        SimMember member = secrets.Members[0];
        secrets.SwitchOn();
        secrets.Cluster.Write(30, valueBytes: 1500);
        member.LimitDisk(100 << 10);
        secrets.Source.Name = "second";
        secrets.Rotate(member);
        secrets.Cluster.Idle(61);
        Assert.Contains(
            $"could not start again: wrong encryption key: {member.Options.DatabasePath}", member.Running!.Encryption!.Problem?.Message);
    }

    [Theory]
    [InlineData("/data/member.before-restore-1", "db")]
    [InlineData("/data/member.before-restore-1", "1-2.snap")]
    [InlineData("/data/member.restoring", "2.snap.db")]
    [InlineData("/data/member.old", "db")]
    public void Status_ARestoreHasLeftPlainData_IsNotDone(string folder, string file)
    {
        var secrets = new SecretCluster(members: 1);
        SimMember member = secrets.Members[0];
        member.Disk.CreateDirectory(folder);
        member.Disk.OpenFile($"{folder}/{file}", FileOpenMode.Truncate).Dispose();
        secrets.Restart(member, secrets.Source);
        Assert.Equal([Path.GetFullPath(folder)], member.Running!.Encryption!.PlainFiles.Select(Path.GetFullPath));
        Assert.EndsWith($"rm -r {Path.Combine("/data", Path.GetFileName(folder))}", member.Running.Encryption.Problem?.Fix);
    }

    [Theory]
    [InlineData("/data/member/wal")]
    [InlineData("/log.old")]
    public void Status_APlainLogIsLeftBesideTheWalDir_IsNotDone(string folder)
    {
        var secrets = new SecretCluster(1, archives: false, static options => options with { WalDirectory = "/log" });
        SimMember member = secrets.Members[0];
        member.Disk.CreateDirectory(folder);
        member.Disk.OpenFile($"{folder}/0-0.wal", FileOpenMode.Truncate).Dispose();
        secrets.Restart(member, secrets.Source);
        Assert.Equal([Path.GetFullPath(folder)], member.Running!.Encryption!.PlainFiles.Select(Path.GetFullPath));
    }

    [Fact]
    public void Archive_AfterARotation_HasANewBase_AndAProofAsksTheSource()
    {
        var secrets = new SecretCluster(1, archives: true, static options => options with
        {
            Archive = options.Archive with { ProofInterval = TimeSpan.FromSeconds(60) },
        });
        SimMember member = secrets.Members[0];
        secrets.SwitchOn();
        secrets.Cluster.Idle(5);
        EncryptionStatus rotated = secrets.Rotate(member);
        secrets.Cluster.Idle(5);
        Assert.Equal(rotated.Key.Created, secrets.Cluster.Timeline.Bases[^1].KeyCreated);

        secrets.Source.IsSealed = true;
        secrets.Cluster.Idle(150);
        Assert.Contains(member.Running!.Archive!.Problems, static problem => problem.Fix == "unseal it");
    }

    [Fact]
    public void Archive_AfterTheSwitch_RestoresBothHalvesAndLosesItsPlainObjects()
    {
        var secrets = new SecretCluster(archives: true, settings: static options => options with
        {
            Archive = options.Archive with { Retention = TimeSpan.FromSeconds(90), ProofInterval = TimeSpan.FromSeconds(20) },
        });
        secrets.WriteSecrets();
        secrets.Cluster.Write(2);
        long plain = secrets.Cluster.Revision;
        secrets.SwitchOn();
        secrets.WriteSecrets();
        secrets.Cluster.Write(2);
        secrets.Cluster.AssertWholeAndCurrent();
        Assert.Equal(plain, secrets.Cluster.Restore(new() { Revision = plain }));
        Assert.NotEmpty(secrets.ObjectsWithSecrets());
        Assert.All(secrets.Members, static member => Assert.True(member.Running!.Encryption!.ArchiveHasPlainData));

        secrets.Cluster.Idle(300);
        Assert.Empty(secrets.ObjectsWithSecrets());
        Assert.All(secrets.Members, static member => Assert.False(member.Running!.Encryption!.ArchiveHasPlainData));
        Assert.Equal("", secrets.Cluster.Timeline.LastProof!.Failure);
        secrets.Cluster.Keys = Keyring.None;
        Assert.Equal(KeyError.Missing, Assert.Throws<KeyException>(() => secrets.Cluster.Restore()).Error);
    }
}
