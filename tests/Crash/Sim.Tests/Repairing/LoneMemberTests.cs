using Etcd.Foundation;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Store.Apply;
using Etcd.TestKit.Keys;
using Google.Protobuf;
using static Etcd.Simulation.Tests.Repairing.DamagedCluster;

namespace Etcd.Simulation.Tests.Repairing;

public sealed class LoneMemberTests
{
    private readonly DamagedCluster _cluster = new(members: 1);

    private SimMember Lone => _cluster.Members[0];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void FlippedBit_IsCorrected(bool isRunning)
    {
        DamageAndWait("j", OneBit, isRunning);
        _cluster.AssertAllSound();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void DamagedValue_IsNotServedOrBackedUp_UntilItIsReplacedAndCompacted(bool isRunning)
    {
        DamageAndWait("j", ManyBits, isRunning);
        _cluster.Cluster.Write(1); // Into the damaged page.
        _cluster.Restart(Lone);
        _cluster.Cluster.Call(Lone, static async member =>
        {
            await member.DefragmentAsync(default);
            return true;
        });
        Assert.Equal(("abcdefghi", 1), (Served(Lone), Lone.Running!.Damage.QuarantinedRecords));
        Assert.Throws<CorruptException>(Lone.Running.Backend.OpenSnapshot);

        long revision = _cluster.Propose(RequestKind.Put, Put("j")).Revision;
        _cluster.Propose(RequestKind.Compaction, new CompactionRequest { Revision = revision, Physical = true });
        Lone.Running.Backend.OpenSnapshot().Dispose();
        _cluster.AssertAllSound();
    }

    [Fact]
    public void RequestsThatNeedTheDamagedValue_Fail_AndTheMemberGoesOn()
    {
        DamageAndWait("c", ManyBits, isRunning: true);
        long revision = Lone.Running!.Kv.CurrentRevision;
        ulong index = Lone.Running.AppliedIndex;
        var keepValue = new PutRequest { Key = KvCodec.Bytes("c"), IgnoreValue = true };
        var byValue = new Compare { Key = KvCodec.Bytes("c"), Target = Compare.Types.CompareTarget.Value, Value = Put("c").Value };
        EtcdError?[] errors =
        [
            _cluster.Propose(RequestKind.Put, keepValue).Error,
            _cluster.Propose(RequestKind.Txn, new TxnRequest { Success = { new RequestOp { RequestPut = keepValue } } }).Error,
            _cluster.Propose(RequestKind.Txn,
                new TxnRequest { Compare = { byValue }, Failure = { new RequestOp { RequestPut = Put("x") } } }).Error,
        ];
        Assert.All(errors, static error => Assert.Equal(EtcdError.RecordDamaged, error));
        var add = new MembershipRequest(MembershipAction.AddLearner, 0, ["http://192.0.2.9:2380"]);
        Assert.Throws<EtcdException>(() => _cluster.Cluster.Call(Lone, member => member.ChangeMembershipAsync(add, default).AsTask()));
        Assert.Equal(index, Lone.Running.AppliedIndex); // A replay of the archive would give such entries another outcome.

        var sorted = new RangeRequest { Key = KvCodec.Bytes("a"), RangeEnd = KvCodec.Bytes("z") };
        sorted.SortTarget = RangeRequest.Types.SortTarget.Value;
        Assert.Throws<EtcdException>(() => Lone.Running.Kv.Range(sorted.ToByteArray(), out _));

        var delete = new DeleteRangeRequest { Key = KvCodec.Bytes("c"), PrevKv = true };
        Assert.Equal(EtcdError.RecordDamaged, _cluster.Propose(RequestKind.DeleteRange, delete).Error);
        _cluster.Cluster.Idle(1);
        Assert.Equal(1, Lone.Running.Backend.OpenReaders);
        _cluster.Restart(Lone);
        Assert.Equal((revision + 1, 9), (Lone.Running.Kv.CurrentRevision, Lone.Running.Kv.KeyCount));
    }

    [Fact]
    public void DamagedName_FoundAtTheStart_DoesNotBringTheOlderValueBack()
    {
        PutRequest older = Put("payments");
        _cluster.Propose(RequestKind.Put, older);
        _cluster.Propose(RequestKind.Put, new PutRequest(older) { Value = KvCodec.Bytes(new string('n', 900)) });
        _cluster.Cluster.Idle(1);
        Lone.Kill();
        byte[] content = FileSearch.Read(Lone.Disk, Lone.Options.DatabasePath);
        foreach (int at in Enumerable.Range(0, content.Length - 32).Where(at =>
            content.AsSpan(at).StartsWith("payments"u8) && content.AsSpan(at, 32).IndexOf("nnnn"u8) >= 0))
            Overwrite(Lone, Lone.Options.DatabasePath, at, "ZQ"u8.ToArray());

        (Lone.HasDamage, Lone.HasWrongData) = (true, true);
        _cluster.Restart(Lone);

        Assert.Contains("restore this member from a backup", Assert.IsType<BootException>(Lone.BootFailure).Fix);
    }

    [Fact]
    public void ZeroedPage_TheRestIsServed_AndAStartSaysWhatToDo()
    {
        byte[] content = FileSearch.Read(Lone.Disk, Lone.Options.DatabasePath);
        foreach (int page in Enumerable.Range(0, content.Length / 4096).Where(page =>
            content.AsSpan(page * 4096, 4096).IndexOf("VALUE-a"u8) >= 0))
            Overwrite(Lone, Lone.Options.DatabasePath, page * 4096, new byte[4096]);
        _cluster.Cluster.Write(5);
        Assert.Matches("^[c-e]+fghij$", Served(Lone));
        Assert.True(Lone.Running!.Damage.IsDamaged);

        Lone.HasWrongData = true;
        _cluster.Restart(Lone);
        Assert.Contains("restore this member from a backup", Assert.IsType<BootException>(Lone.BootFailure).Fix);
    }

    [Fact]
    public void Database_LostBeforeTheFirstSnapshot_IsRebuiltAndCountsAsARepairForAnHour()
    {
        var young = new DamagedCluster(members: 1, static options => options with { SnapshotCount = 1000 });
        SimMember lone = young.Members[0];
        lone.Kill();
        lone.Disk.DeleteFile(lone.Options.DatabasePath);
        young.Restart(lone);
        young.AssertAllSound();
        Assert.Equal(1, lone.Running!.Damage.RecentRepairs);
        young.Cluster.Idle(3600);
        Assert.Equal(0, lone.Running.Damage.RecentRepairs);
    }

    [Fact]
    public void Defragmentation_ThenNoWriteUntilACrash_KeepsTheChecksums()
    {
        _cluster.Cluster.Call(Lone, static async member =>
        {
            await member.DefragmentAsync(default);
            return true;
        });
        DamageAndWait("j", OneBit, isRunning: false);
        _cluster.AssertAllSound();
    }

    [Fact]
    public void OrderlyStop_WhoseLastCommitMeetsTheDamage_LosesNoWrite()
    {
        _cluster.Propose(RequestKind.Put, Put("last"));
        Damage(Lone, "j", OneBit);
        Lone.Restart();
        _cluster.Cluster.Idle(4);
        _cluster.AssertAllSound();
        Assert.Equal(11, Lone.Running!.Kv.KeyCount);
    }

    private void DamageAndWait(string key, byte bits, bool isRunning)
    {
        if (!isRunning)
            Lone.Kill();
        Damage(Lone, key, bits);
        Lone.Boot(TimeSpan.Zero);
        _cluster.Cluster.Idle(4);
    }
}
