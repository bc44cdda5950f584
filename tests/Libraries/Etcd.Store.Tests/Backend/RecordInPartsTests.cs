using System.Buffers;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc;
using Etcd.Store.Tests.Mvcc;
using Etcd.Store.Watch;
using Etcd.TestKit;
using Google.Protobuf;

namespace Etcd.Store.Tests.Backend;

/// <summary>A large value on its way to a slow client. Damage to bytes that were sent shows whether they are verified again.</summary>
public sealed class RecordInPartsTests
{
    private const int ValueBytes = 200_000, PartBytes = 900, SentBytes = 50_000;

    private static readonly byte[] s_value = RandomValue();

    private readonly ArrayBufferWriter<byte> _sent = new();

    public enum Reader
    {
        Put,
        PreviousOfADeletion,
        RangeBeforeTheCommit,
        RangeAfterTheCommit,
    }

    public static TheoryData<Reader> Readers => new(Enum.GetValues<Reader>());

    [Theory]
    [MemberData(nameof(Readers))]
    public void Part_VerifiesNothingThatWasSent(Reader reader)
    {
        Send(reader, damagedAt: 10_000);

        Assert.True(_sent.WrittenSpan.IndexOf(s_value) > 0);
    }

    [Theory]
    [MemberData(nameof(Readers))]
    public void Part_ThatIsDamaged_IsNotSent(Reader reader)
    {
        const int DamagedAt = 150_000;

        Assert.Throws<CorruptException>(() => Send(reader, DamagedAt));

        Assert.InRange(_sent.WrittenCount, SentBytes, DamagedAt);
    }

    [Theory]
    [MemberData(nameof(Readers))]
    public void Parts_Encrypted_MakeTheValue(Reader reader)
    {
        Send(reader, damagedAt: null, encrypts: true);

        Assert.True(_sent.WrittenSpan.IndexOf(s_value) > 0);
    }

    /// <summary>The quarantine gives the damaged blocks new checksums.</summary>
    [Theory]
    [MemberData(nameof(Readers))]
    public void Part_OfARecordInQuarantine_IsNotSent(Reader reader)
    {
        static void Quarantine(StoreFixture fixture) => Assert.True(new DatabaseDamage(fixture.Backend).Quarantine(static _ => true));

        Exception? failure = Xunit.Record.Exception(() => Send(reader, damagedAt: 150_000, afterDamage: Quarantine));

        Assert.Equal(EtcdError.RecordDamaged, Assert.IsType<EtcdException>(failure).Error);
    }

    /// <summary>The response still reads the pages from before the compaction.</summary>
    [Theory]
    [InlineData(Reader.RangeBeforeTheCommit)]
    [InlineData(Reader.RangeAfterTheCommit)]
    public void Part_OfARecordThatHasLeftTheQuarantine_IsNotSent(Reader reader)
    {
        static void QuarantineAndCompact(StoreFixture fixture)
        {
            var damage = new DatabaseDamage(fixture.Backend);
            Assert.True(damage.Quarantine(static _ => true));
            fixture.Compact(fixture.Put("k", "newer").Revision);
            fixture.FinishCompactions();
            fixture.Backend.CommitNow();
            Assert.Empty(damage.ListQuarantined());
        }

        Exception? failure = Xunit.Record.Exception(() => Send(reader, damagedAt: 150_000, afterDamage: QuarantineAndCompact));

        Assert.Equal(EtcdError.RecordDamaged, Assert.IsType<EtcdException>(failure).Error);
    }

    /// <summary>A timer calls <see cref="StoredReply.CatchUp"/>, so an exception there would end the process.</summary>
    [Fact]
    public void DamagedRecord_CompactedWhileItWaits_FailsOnlyItsResponse()
    {
        using StoreFixture fixture = WithCommittedValue();
        ByteString key = ByteString.CopyFromUtf8("k");
        Assert.Null(fixture.Store.Range(new RangeRequest { Key = key }.ToByteArray(), out RangeReply? opened));
        using RangeReply reply = opened!;
        fixture.Compact(fixture.Put("k", "newer").Revision);
        fixture.FinishCompactions();
        fixture.Backend.CommitNow();
        Damage(fixture, offset: 150_000);

        Assert.True(reply.CatchUp());

        Assert.Throws<CorruptException>(() => reply.WriteNext(_sent, 2 * ValueBytes));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Snapshot_InTheMiddleOfTheRecord_EndsAtItsDamage(bool quarantines)
    {
        using StoreFixture fixture = WithCommittedValue();
        using BackendSnapshot snapshot = fixture.Backend.OpenSnapshot();
        snapshot.Read(new byte[ValueBytes / 2]);

        Damage(fixture, offset: 150_000);
        Assert.True(!quarantines || new DatabaseDamage(fixture.Backend).Quarantine(static _ => true));

        Assert.Throws<CorruptException>(() => snapshot.Read(new byte[ValueBytes]));
    }

    /// <summary>A listed record does not match its checksum after more damage, or after a stop before the checksums were saved.</summary>
    [Fact]
    public void Quarantine_OfARecordThatMismatches_CanBeReadAndRepeated()
    {
        using StoreFixture fixture = WithCommittedValue();
        var damage = new DatabaseDamage(fixture.Backend);
        int start = fixture.Disk.ReadAllBytes(BackendFixture.DatabasePath).AsSpan().IndexOf(s_value);
        Damage(fixture, offset: 150_000);
        Assert.True(damage.Quarantine(static _ => true));
        using (IFile file = fixture.Disk.OpenFile(BackendFixture.DatabasePath, FileOpenMode.ReadWrite))
            file.Write(start + 150_000, new byte[4]);

        Quarantine? stored = fixture.Backend.BetweenCommits(static database =>
        {
            using Bolt.BoltReadTransaction reading = database.BeginRead();
            return Quarantine.Read(reading);
        });

        Assert.Equal(2, stored?.LastMain);
        Assert.True(damage.Quarantine(static _ => true));
    }

    private static StoreFixture WithCommittedValue()
    {
        var fixture = new StoreFixture(hasChecksums: true);
        fixture.Put(new PutRequest { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFrom(s_value) });
        fixture.Backend.CommitNow();
        return fixture;
    }

    /// <summary>Sends the start of the value, commits, damages one byte of it in the file, and sends the rest.</summary>
    private void Send(Reader reader, int? damagedAt, bool encrypts = false, Action<StoreFixture>? afterDamage = null)
    {
        var littleMemory = new MvccOptions { Memory = new(Heaps.WithEvents(100_000)) };
        using var fixture = new StoreFixture(options: littleMemory, encrypts: encrypts, hasChecksums: true);
        ByteString key = ByteString.CopyFromUtf8("k");
        long revision = fixture.Put(new PutRequest { Key = key, Value = ByteString.CopyFrom(s_value) }).Revision;
        if (reader == Reader.RangeAfterTheCommit)
            fixture.Backend.CommitNow();
        if (reader is Reader.RangeBeforeTheCommit or Reader.RangeAfterTheCommit)
        {
            Assert.Null(fixture.Store.Range(new RangeRequest { Key = key }.ToByteArray(), out RangeReply? opened));
            using RangeReply reply = opened!;
            SendAll(() => reply.WriteNext(_sent, PartBytes));
            return;
        }
        if (reader == Reader.PreviousOfADeletion)
            revision = fixture.Delete("k").Revision;
        using WatchStream stream = fixture.Store.Watches.OpenStream(static () => { });
        stream.Create(new WatchCreate(key.ToByteArray(), default, revision, WatchId: 0, WatchFlags.PreviousKeyValue));
        stream.TryRead(out _);
        fixture.Store.Watches.CatchUpStep();
        Assert.True(stream.TryRead(out WatchPiece piece));
        piece = stream.Measure(piece);
        SendAll(() => piece.Stored!.WriteNext(_sent, PartBytes) > 0);

        void SendAll(Func<bool> sendPart)
        {
            while (_sent.WrittenCount < SentBytes)
                Assert.True(sendPart());
            fixture.Backend.CommitNow();
            if (damagedAt is { } offset)
                Damage(fixture, offset);
            afterDamage?.Invoke(fixture);
            while (sendPart())
            {
            }
        }
    }

    private static void Damage(StoreFixture fixture, int offset)
    {
        int start = fixture.Disk.ReadAllBytes(BackendFixture.DatabasePath).AsSpan().IndexOf(s_value);
        Assert.True(start > 0);
        using IFile file = fixture.Disk.OpenFile(BackendFixture.DatabasePath, FileOpenMode.ReadWrite);
        file.Write(start + offset, [(byte)~s_value[offset]]);
    }

    private static byte[] RandomValue()
    {
        byte[] value = new byte[ValueBytes];
        new Random(1).NextBytes(value);
        return value;
    }
}
