using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Foundation.Health;
using Etcd.Server.Boot;
using Etcd.Simulation.Cluster;
using Etcd.TestKit.Keys;

namespace Etcd.Simulation.Tests.Encrypting;

public sealed class KeyTroubleTests
{
    [Theory]
    [InlineData(null, null, "/data/member/snap/db is encrypted, and no key was given")]
    [InlineData("other", null, "wrong encryption key: /data/member/snap/db needs first")]
    [InlineData("first", "envelope", "the encrypted data key is damaged")]
    [InlineData("first", "record", "the encrypted record of revision 2 was altered; the key is right")]
    [InlineData("first", "snap", "snap: crc mismatch")]
    public void Start_MissingKeyWrongKeyOrDamage_SaysWhichAndChangesNoFile(string? key, string? damage, string message)
    {
        var secrets = new SecretCluster(1, settings: options => options with
        {
            SnapshotCount = 1000,
            MaxSnapshotFiles = 1,
            KeepsChecksums = damage is not ("envelope" or "record"), // They would find it first.
        });
        SimMember member = secrets.Members[0];
        secrets.WriteSecrets();
        secrets.SwitchOn();
        secrets.Restart(member, secrets.Source);
        member.Kill();
        member.Disk.DeleteFile("/data/member/snap/db.tmp.reserve");
        Damage(member.Disk, damage);
        string[] before = SecretCluster.Fingerprint(member);

        member.HasWrongData = true;
        secrets.Restart(member, key is null ? [] : [new MemoryKeySource(key)]);
        Assert.StartsWith(message, Assert.IsType<BootException>(member.BootFailure).Message.Replace('\\', '/'));
        Assert.Equal(before, SecretCluster.Fingerprint(member));
    }

    [Fact]
    public void MemberThatHasJustRestartedWithTheKey_IsNotReportedToDoctor()
    {
        var secrets = new SecretCluster();
        (SimMember first, SimMember last) = (secrets.Members[0], secrets.Members[2]);
        secrets.Restart(secrets.Members[1], secrets.Source);
        secrets.Restart(first, secrets.Source);
        secrets.Cluster.Idle(5);
        last.Kill();
        (last.KeySources, last.IsWanted) = (() => [secrets.Source], true);
        last.Boot(TimeSpan.FromMilliseconds(1));
        secrets.Cluster.Idle(1);
        Assert.NotEmpty(KeyMismatches(first)); // Its next regular round is yet to come.

        Assert.Empty(secrets.Cluster.Call(first, async member =>
        {
            await member.Health.RefreshAsync("encryption-peers");
            return KeyMismatches(first);
        }));
    }

    [Fact]
    public void Archive_ThatCannotBeReadYet_IsNotCalledPlain()
    {
        var secrets = new SecretCluster(members: 1, archives: true);
        secrets.SwitchOn();
        secrets.Cluster.Bucket.IsUnreachable = static (_, _) => true;
        secrets.Restart(secrets.Members[0], secrets.Source);
        Assert.Null(secrets.Members[0].Running!.Encryption!.ArchiveHasPlainData);
    }

    [Fact]
    public void Rotation_WhileTheBucketIsDown_SaysWhatItWaitsFor()
    {
        var secrets = new SecretCluster(members: 1, archives: true);
        secrets.SwitchOn();
        secrets.Cluster.Idle(5);
        secrets.Cluster.Bucket.IsUnreachable = static (_, _) => true;
        secrets.WriteSecrets();
        secrets.Rotate(secrets.Members[0]);
        secrets.Cluster.Idle(30);
        Assert.StartsWith("old log files stay until the archive", secrets.Members[0].Running!.Encryption!.Problem?.Message);

        secrets.Cluster.Bucket.IsUnreachable = static (_, _) => false;
        secrets.WaitUntilDone();
    }

    [Fact]
    public void Key_LostWhileTheMemberRuns_ThePrintedFixSavesTheData()
    {
        var secrets = new SecretCluster(members: 1);
        SimMember member = secrets.Members[0];
        secrets.WriteSecrets();
        secrets.SwitchOn();
        secrets.Source.Name = "second";
        secrets.Cluster.Idle(61);
        Assert.Matches("^do not restart .* run `etcdctl encryption rotate`", member.Running!.Encryption!.Problem?.Fix);

        secrets.Rotate(member);
        secrets.WaitUntilDone();
        secrets.Restart(member, secrets.Source);
        secrets.AssertSecrets(member);
    }

    [Theory]
    [InlineData(true, "cannot use a key source that new data keys need")]
    [InlineData(false, "cannot use one of its key sources")]
    public void OneOfTwoSourcesIsDown_TheMemberStartsAndWarns_UntilItIsBack(bool isFirst, string warning)
    {
        var secrets = new SecretCluster(members: 1);
        (SimMember member, var down) = (secrets.Members[0], new MemoryKeySource("down") { IsSealed = true });
        secrets.WriteSecrets();
        secrets.SwitchOn();
        secrets.Restart(member, isFirst ? [down, secrets.Source] : [secrets.Source, down]);
        secrets.AssertSecrets(member);
        Assert.Equal([(Severity.Warning, warning)], Problems());

        down.IsSealed = false;
        secrets.Rotate(member);
        secrets.Cluster.Idle(31);
        Assert.Empty(Problems());

        IEnumerable<(Severity, string)> Problems() => member.Running!.Health.Run()
            .Single(static result => result.Check == "encryption-key").Problems.Select(static one => (one.Level, one.Summary));
    }

    [Fact]
    public void SealedSource_AMemberServes_RejectsARotation_AndAStartWaits()
    {
        var secrets = new SecretCluster(members: 1);
        SimMember member = secrets.Members[0];
        secrets.SwitchOn();
        secrets.Source.IsSealed = true;
        secrets.Cluster.Idle(61);
        secrets.WriteSecrets();
        Assert.Equal("unseal it", member.Running!.Encryption!.Problem?.Fix);
        HealthResult key = member.Running.Health.Run().Single(static result => result.Check == "encryption-key");
        Assert.Equal((HealthRisk.Restart, Severity.Error), (key.Risk, key.Level));
        Assert.Equal(KeyError.Unavailable, Assert.Throws<KeyException>(() => secrets.Rotate(member)).Error);
        Assert.True(member.Running.Encryption.IsDone);

        secrets.Restart(member, secrets.Source);
        secrets.Cluster.Idle(60);
        Assert.True(member.Running is null && member.BootFailure is null);
        secrets.Source.IsSealed = false;
        secrets.WaitUntilDone();
        secrets.AssertSecrets(member);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("other")]
    public void Snapshot_ForAMemberWithoutTheKey_IsRejectedUntilItHasIt(string? key)
    {
        var secrets = new SecretCluster();
        SimMember late = secrets.Members[2];
        IKeySource[] own = key is null ? [] : [new MemoryKeySource(key)];
        secrets.Restart(late, own);
        late.Kill();
        secrets.Restart(secrets.Members[0], secrets.Source);
        secrets.Restart(secrets.Members[1], secrets.Source);
        secrets.Cluster.Idle(5);
        secrets.WriteSecrets();
        secrets.Cluster.Write(40);
        secrets.Restart(late, own);
        secrets.Cluster.Idle(10);
        Assert.Equal(1, late.Running!.Kv.CurrentRevision);
        Assert.StartsWith(
            key is null ? "encrypts, and member" : "has no key for", Assert.Single(KeyMismatches(secrets.Members[0])).Summary);

        secrets.Restart(late, [secrets.Source, .. own]);
        secrets.WaitUntilDone();
        secrets.AssertSecrets(late);
        Assert.Empty(SecretCluster.FilesWithSecrets(late));
        Assert.NotEqual(secrets.Members[0].Running!.Encryption!.Key.Id, late.Running.Encryption!.Key.Id);
    }

    [Fact]
    public void FirstKey_ThatIsNotTheOthers_IsRejectedAtTheStart()
    {
        var secrets = new SecretCluster();
        SimMember odd = secrets.Members[2];
        secrets.Restart(secrets.Members[0], secrets.Source);
        odd.HasWrongData = true;
        secrets.Restart(odd, new MemoryKeySource("other"));
        Assert.StartsWith("wrong encryption key: the data of member", Assert.IsType<BootException>(odd.BootFailure).Message);

        secrets.SwitchOn();
        secrets.Cluster.Idle(5);
        Assert.Empty(secrets.Members.SelectMany(KeyMismatches));
    }

    private static IEnumerable<HealthProblem> KeyMismatches(SimMember member) =>
        member.Running!.Health.Run().Single(static result => result.Check == "encryption-peers").Problems;

    private static void Damage(IFileSystem disk, string? what)
    {
        const string Snap = "/data/member/snap";
        (string Path, byte[] After)? place = what switch
        {
            "envelope" => ($"{Snap}/db", "\"keyName\":\"fi"u8.ToArray()),
            "record" => ($"{Snap}/db", [2, (byte)'_', .. new byte[9]]),
            "snap" => ($"{Snap}/{disk.List(Snap).Single(static name => Path.GetExtension(name) == ".snap")}", "]}"u8.ToArray()),
            _ => null,
        };
        if (place is not var (path, after))
            return;
        byte[] content = FileSearch.Read(disk, path);
        using IFile file = disk.OpenFile(path, FileOpenMode.ReadWrite);
        for (int at = 0; content.AsSpan(at).IndexOf(after) is >= 0 and var found;)
        {
            at += found + after.Length;
            file.Write(at + 8, [(byte)~content[at + 8]]);
        }
        file.Sync();
    }
}
