using Etcd.Protocol.Rpc;
using Etcd.Server.Boot;
using Etcd.Server.Peers;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Tests.Encrypting;
using Etcd.Store.Apply;
using Etcd.TestKit.Keys;
using Member = Etcd.Server.Member;
using static Etcd.Simulation.Tests.Repairing.DamagedCluster;

namespace Etcd.Simulation.Tests.Repairing;

public sealed class ClusterRepairTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void DamageThatNobodyReads_IsFoundAndRepaired_AndTheFileIsKept(bool leads)
    {
        var cluster = new DamagedCluster();
        SimMember hit = leads ? cluster.Leader : cluster.Follower;
        ulong id = hit.MemberId;
        Damage(hit, "c", OneBit);
        cluster.Cluster.Write(5);
        cluster.AssertAllSound();
        Assert.Equal(id, hit.MemberId);
        Assert.Equal([hit.Options.DamagedDatabasePath], FileSearch.Find(hit.Disk, "/data", "^ALUE-c"u8.ToArray()));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void DamagedFileWithoutAHeader_CountsAsPlainOnlyIfItWas(bool wasEncrypted)
    {
        var secrets = new SecretCluster();
        SimMember hit = secrets.Members[1];
        secrets.WriteSecrets();
        if (wasEncrypted)
            secrets.SwitchOn();
        hit.Kill();
        hit.HasDamage = true;
        Overwrite(hit, hit.Options.DatabasePath, at: 0, [.. Enumerable.Repeat(ManyBits, 2 * Environment.SystemPageSize)]);
        secrets.Restart(hit, secrets.Source);
        secrets.Cluster.Idle(10);
        Assert.True(WasRepaired(hit));
        Assert.Equal(wasEncrypted ? [] : [hit.Options.DamagedDatabasePath], hit.Running!.Encryption!.PlainFiles);
    }

    [Fact]
    public void Damage_WhileTheKeysSourceIsSealed_IsRepairedOnlyAfterwards()
    {
        // No snapshot may become due: its commit would meet the damaged pages, which stops a member.
        var secrets = new SecretCluster(
            settings: static options => options with { ScrubInterval = TimeSpan.FromSeconds(1), SnapshotCount = 10_000 });
        SimMember hit = secrets.Members[1];
        secrets.WriteSecrets();
        secrets.SwitchOn();
        secrets.Cluster.Idle(5);
        Member before = hit.Running!;
        secrets.Source.IsSealed = true;
        DamageEveryPage(hit);

        secrets.Cluster.Idle(20);
        Assert.Same(before, hit.Running);
        Assert.True(before.Damage.IsDamaged);

        secrets.Source.IsSealed = false;
        secrets.Cluster.Idle(20);
        Assert.True(WasRepaired(hit));
        secrets.AssertSecrets(hit);
    }

    [Fact]
    public void EntryThatReadsTheDamage_IsNotAppliedWithIt()
    {
        var cluster = new DamagedCluster(settings: static options => options with { ScrubInterval = TimeSpan.Zero });
        SimMember hit = cluster.Follower;
        Damage(hit, "c");
        var isRight = new Compare { Key = KvCodec.Bytes("c"), Target = Compare.Types.CompareTarget.Value, Value = Put("c").Value };
        cluster.Propose(RequestKind.Txn, new TxnRequest { Compare = { isRight }, Success = { new RequestOp { RequestPut = Put("new") } } });
        cluster.Cluster.Idle(5);
        cluster.AssertAllSound();
        Assert.All(cluster.Members, static machine => Assert.Equal(11, machine.Running!.Kv.KeyCount));
    }

    [Fact]
    public void WithoutAHealthyQuorum_TheMemberVotesAndServesTheRest_UntilTheThirdReturns()
    {
        var cluster = new DamagedCluster();
        (SimMember hit, SimMember third) = (cluster.Follower, cluster.Members.Last(machine => machine != cluster.Leader));
        third.Kill();
        Damage(hit, "a");
        cluster.Cluster.Write(10);
        Assert.Equal((0, "bcdefghij", true), (cluster.Cluster.RejectedPuts, Served(hit), hit.Running!.Damage.IsDamaged));
        cluster.Restart(third, seconds: 8);
        cluster.AssertAllSound();
    }

    [Theory]
    [InlineData(0)] // The compaction is the first to meet the damage.
    [InlineData(1)]
    public void WithoutAHealthyQuorum_ALeaderThatMustCompact_HandsOverAndKeepsVoting(int scrubSeconds)
    {
        var cluster = new DamagedCluster(settings: options => options with { ScrubInterval = TimeSpan.FromSeconds(scrubSeconds) });
        (SimMember hit, SimMember third) = (cluster.Leader, cluster.Follower);
        Member running = hit.Running!;
        third.Kill();
        Damage(hit, "a");
        cluster.Cluster.Idle(3);

        cluster.Propose(RequestKind.Compaction, new CompactionRequest { Revision = running.Kv.CurrentRevision });
        cluster.Cluster.Idle(5);

        Assert.Same(running, hit.Running);
        Assert.NotSame(hit, cluster.Leader);
        Assert.Null(cluster.Propose(RequestKind.Put, Put("j")).Error);
        cluster.Restart(third, seconds: 8);
        cluster.AssertAllSound();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void WithoutRoomForASecondDatabase_TheMemberKeepsRunning(bool diskMayCompress)
    {
        var cluster = new DamagedCluster();
        SimMember hit = cluster.Follower;
        Server.Member running = hit.Running!;
        (hit.Drive.ReportedFreeBytes, hit.Drive.MayCompress) = (10_000, diskMayCompress);
        Damage(hit, "a");
        cluster.Cluster.Idle(10);
        Assert.Same(running, hit.Running);
        hit.Drive.ReportedFreeBytes = null;
        cluster.Cluster.Idle(8);
        cluster.AssertAllSound();
    }

    [Fact]
    public void TwoOfThreeDamaged_NeitherStops_AndNoWrongValueIsServed()
    {
        var cluster = new DamagedCluster();
        Damage(cluster.Members[0], "a");
        Damage(cluster.Members[1], "b");
        Assert.Equal(["bcdefghij", "acdefghij", "abcdefghij"], cluster.Members.Select(Served));
        cluster.Cluster.Write(10);
        Assert.Equal(0, cluster.Cluster.RejectedPuts);
        Assert.Equal(["bcdefghij", "acdefghij", "abcdefghij"], cluster.Members.Select(Served));
    }

    [Fact]
    public void TwoOfThreeWithAFlippedBitAtAStart_CorrectThemselves()
    {
        var cluster = new DamagedCluster();
        cluster.Cluster.Kill();
        Damage(cluster.Members[0], "a", OneBit);
        Damage(cluster.Members[1], "b", OneBit);
        cluster.Cluster.Boot();
        cluster.Cluster.Idle(15);
        cluster.AssertAllSound();
    }

    [Fact]
    public void TwoOfFiveDamaged_AreRepaired_AndWritesGoOn()
    {
        var cluster = new DamagedCluster(members: 5);
        SimMember[] hit = [.. cluster.Members.Where(machine => machine != cluster.Leader).TakeLast(2)];
        Array.ForEach(hit, static machine => Damage(machine, "a"));
        for (int step = 0; step < 500; step++)
        {
            cluster.Cluster.Idle(0.01);
            Assert.InRange(cluster.Members.Count(static machine => machine.Running is null), 0, 1);
        }
        cluster.AssertAllSound();
        Assert.All(hit, static machine => Assert.True(WasRepaired(machine)));
    }

    [Fact]
    public void SourceWhoseKeysNoQuorumHas_IsNotTaken()
    {
        var cluster = new DamagedCluster(settings: static options => options with { InitialCorruptCheck = false });
        SimMember[] byId = [.. cluster.Members.OrderBy(static machine => machine.MemberId)];
        // Without its checksums the source cannot know, as after Go's etcd has run on it.
        byId[0].Kill();
        Damage(byId[0], "a");
        byId[0].Disk.DeleteFile(byId[0].Options.ChecksumPath);
        cluster.Restart(byId[0]);
        byId[2].Kill();
        Damage(byId[2], "b");
        cluster.Restart(byId[2], seconds: 30);
        Assert.True(byId[2] is { Running: null, BootFailure: null } && !WasRepaired(byId[2]));
    }

    [Fact]
    public void AutoRepairOff_ServesTheRest_AndAStartPrintsTheCommands()
    {
        var cluster = new DamagedCluster(settings: static options => options with { RepairsItself = false });
        SimMember hit = cluster.Follower;
        Damage(hit, "a", OneBit);
        cluster.Cluster.Idle(10);
        Assert.Equal("bcdefghij", Served(hit));
        hit.HasWrongData = true;
        cluster.Restart(hit);
        string fix = Assert.IsType<BootException>(hit.BootFailure).Fix;
        Assert.Matches("--auto-repair is off.*member replace.*--checksums=false", fix);
    }

    [Fact(Explicit = true)]
    public void PowerCut_AtAnyPointOfARepair_IsFinishedByTheNextStart()
    {
        var cluster = new DamagedCluster();
        SimMember hit = cluster.Follower;
        for (int operations = 0; operations < 70; operations += 2)
        {
            hit.Kill();
            Damage(hit, "c");
            hit.Drive.Fail(operations, TestKit.Disks.DiskFault.PowerCut);
            hit.Boot(TimeSpan.FromMilliseconds(200));
            cluster.Cluster.Write(0.3);
            cluster.Cluster.Idle(4);
            hit.Heal();
            cluster.Cluster.Idle(2);
            cluster.AssertAllSound();
        }
    }

    [Fact]
    public void EncryptedMemberWithoutItsDatabase_GetsKeysUsersAndV2Back_AndNoPlainFile()
    {
        var secrets = new SecretCluster();
        secrets.SwitchOn();
        secrets.WriteSecrets();
        secrets.Cluster.Write(1);
        SimMember hit = secrets.Members[1];
        hit.Kill();
        hit.Disk.DeleteFile(hit.Options.DatabasePath);
        secrets.Restart(hit, secrets.Source);
        Assert.Equal(secrets.Members[0].Running!.Auth.Current.Users.Count, hit.Running!.Auth.Current.Users.Count);
        Assert.Equal(1, hit.Running.Damage.RecentRepairs);
        Assert.Equal("SECRET1", hit.Running.V2.ValueOf("/1/SECRET1"));
        Assert.Empty(SecretCluster.FilesWithSecrets(hit));
    }

    [Fact]
    public void LostSnapFiles_WhileTheOthersAreDown_TheV2KeysComeBackLater()
    {
        var secrets = new SecretCluster();
        secrets.WriteSecrets();
        secrets.Cluster.Write(2);
        SimMember hit = secrets.Members[1];
        secrets.Cluster.Kill();
        hit.HasDamage = true;
        foreach (string name in hit.Disk.List(hit.Options.SnapDirectory).Where(static name => Path.GetExtension(name) == ".snap"))
            hit.Disk.DeleteFile(Path.Combine(hit.Options.SnapDirectory, name));
        secrets.Restart(hit);
        secrets.Cluster.Idle(3);
        Assert.True(hit.Running is null, "it serves without its v2 keys");
        secrets.Cluster.Boot();
        secrets.Cluster.Idle(10);
        Assert.Equal(("SECRET1", false), (hit.Running!.V2.ValueOf("/1/SECRET1"), hit.Running.Damage.IsDamaged));
    }

    [Fact]
    public void LostSnapFiles_OfAMemberWhoseFlagsNameOnlyItself_AreFetchedFromTheMembersInItsDatabase()
    {
        var cluster = new DamagedCluster();
        SimMember hit = cluster.Follower;
        cluster.Cluster.Write(2);
        hit.Kill();
        (hit.HasDamage, hit.Options.InitialCluster) = (true, $"{hit.Name}={hit.Options.PeerUrls[0]}");
        foreach (string name in hit.Disk.List(hit.Options.SnapDirectory).Where(static name => Path.GetExtension(name) == ".snap"))
            hit.Disk.DeleteFile(Path.Combine(hit.Options.SnapDirectory, name));
        cluster.Restart(hit, seconds: 2);
        Assert.True(WasRepaired(hit));
        cluster.AssertAllSound();
    }

    /// <summary>A fetched database would hide that the member has forgotten entries and votes.</summary>
    [Fact]
    public void LostSnapFiles_AndALogThatEndsBeforeTheDatabase_AreNotRepaired()
    {
        var cluster = new DamagedCluster(settings: static options => options with { WalSegmentBytes = 1 << 20 });
        SimMember hit = cluster.Follower;
        cluster.Cluster.Write(2);
        string log = Path.Combine(hit.Options.LogDirectory, "0000000000000000-0000000000000000.wal");
        byte[] earlier = FileSearch.Read(hit.Disk, log);
        cluster.Cluster.Write(2);
        hit.Kill();
        hit.HasDamage = true;
        Overwrite(hit, log, at: 0, earlier);
        foreach (string name in hit.Disk.List(hit.Options.SnapDirectory).Where(static name => Path.GetExtension(name) == ".snap"))
            hit.Disk.DeleteFile(Path.Combine(hit.Options.SnapDirectory, name));

        cluster.Restart(hit, seconds: 2);

        Assert.Contains("log ends at index", Assert.IsType<LostLogException>(hit.BootFailure).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Database_IsSentOnlyToAMemberThatHasStopped()
    {
        var cluster = new DamagedCluster();
        foreach (ulong caller in new[] { cluster.Follower.MemberId, 77UL })
        {
            var sent = new MemoryStream();
            Assert.Throws<PeerCallException>(() => cluster.Cluster.Call(cluster.Leader, async member =>
            {
                await member.PeerAnswers.SendDatabaseAsync(caller, sent, default);
                return true;
            }));
            Assert.Equal(0, sent.Length);
        }
    }

    [Fact]
    public void DiskThatWasRolledBack_StopsTheMember_WhichNeverVotesAgain()
    {
        var cluster = new DamagedCluster(settings: static options => options with { SnapshotCount = 1000 });
        SimMember hit = cluster.Follower;
        (string Path, byte[] Content)[] older = [.. FileSearch.ReadAll(hit.Disk, "/data")];
        cluster.Cluster.Write(1);
        hit.Wipe();
        foreach (string folder in new[] { hit.Options.MemberDirectory, hit.Options.SnapDirectory, hit.Options.LogDirectory })
            hit.Disk.CreateDirectory(folder);
        foreach ((string path, byte[] content) in older)
            ((TestKit.Disks.CrashDisk)hit.Disk).Install(path, content);
        hit.Disk.SyncDirectory("/data");
        hit.Disk.SyncDirectory(hit.Options.MemberDirectory);
        hit.HasDamage = true;
        cluster.Restart(hit);
        Assert.IsType<LostLogException>(hit.BootFailure);
        cluster.Cluster.Kill();
        cluster.Cluster.Boot();
        cluster.Cluster.Idle(5);
        Assert.True(hit is { Running: null, BootFailure: LostLogException });
    }
}
