using System.Buffers;
using Etcd.Bolt;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Protocol.Rpc;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc;
using Etcd.Store.Tests.Mvcc;
using Etcd.TestKit.Disks;
using Etcd.TestKit.Keys;
using Google.Protobuf;
using static Etcd.Store.Tests.Backend.BackendFixture;

namespace Etcd.Store.Tests.Backend;

public sealed class EncryptedDatabaseTests
{
    private readonly CrashDisk _disk = NewDisk();
    private readonly Keyring _keys = new([new MemoryKeySource()]);

    private BackendOptions WithKeys => Options with { Keys = _keys };

    [Fact]
    public void Rewrite_PlainToKeyToKeyToPlain_KeepsContentAndHash()
    {
        using BatchingBackend backend = Open(_disk, WithKeys);
        Fill(backend);
        (List<string> records, uint hash) = (backend.Records(), backend.Hash());
        for (int rotations = 0; rotations < 2; rotations++)
        {
            string? former = backend.Key?.Id;
            _keys.Use(_keys.Create(DateTimeOffset.UnixEpoch, default));
            backend.Defragment();
            Assert.Same(_keys.Current, backend.Key);
            Assert.Empty(FileSearch.Find(_disk, "/data", Bytes("secret")).Concat(FileSearch.Find(_disk, "/data", Bytes(former ?? "none"))));
            AssertContent();
        }
        FileCleaning.Decrypt(backend);
        Assert.Null(backend.Key);
        AssertContent();

        void AssertContent()
        {
            Assert.Equal(records, backend.Records());
            Assert.Equal((hash, "secret hash"), (backend.Hash(), backend.Text(Bucket.AuthUsers, "secret user")));
        }
    }

    [Fact]
    public void Rewrite_WritesBetweenItsSteps_AreEncryptedToo()
    {
        using BatchingBackend backend = Open(_disk, WithKeys);
        Fill(backend);
        _keys.Use(_keys.Create(DateTimeOffset.UnixEpoch, default));
        ulong index = 1;
        foreach (long _ in FileCleaning.Rewrite(backend, stepBytes: 500))
        {
            backend.Apply(++index, () => backend.AppendRecord(100 + (long)index, "secret later"));
            backend.CommitNow();
            Assert.DoesNotContain($"{DatabasePath}.tmp.defrag", FileSearch.Find(_disk, "/data", Bytes("secret")));
        }
        Assert.Equal(50 + (int)index - 1, backend.Records().Count);
        Assert.Empty(FileSearch.Find(_disk, "/data", Bytes("secret")));
    }

    [Fact]
    public void Defragment_WithoutACurrentKey_StaysEncrypted()
    {
        Open(_disk, Options with { Keys = MemoryKeySource.NewKeyring() }).Dispose();
        using BatchingBackend backend = Open(_disk, WithKeys);
        Fill(backend);
        backend.Apply(2, () => backend.Delete(Bucket.AuthUsers, Bytes("secret user")));
        backend.Defragment();
        Assert.Empty(FileSearch.Find(_disk, "/data", Bytes("secret")));
        Assert.Empty(backend.Scan(Bucket.AuthUsers));
    }

    [Fact]
    public void Record_MovedToAnotherRevision_IsDamage()
    {
        _keys.Use(_keys.Create(DateTimeOffset.UnixEpoch, default));
        using (BatchingBackend written = Open(_disk, WithKeys))
            Fill(written);
        using (BoltDatabase file = BoltDatabase.Open(_disk, DatabasePath, new BoltOptions { InitialMapBytes = 1 << 20 }))
        {
            using BoltWriteTransaction transaction = file.BeginWrite();
            BoltCursor records = transaction.Bucket("key"u8).Cursor();
            records.First();
            byte[] first = records.Value.ToArray();
            records.Next();
            transaction.Bucket("key"u8).Put(records.Key.ToArray(), first);
            transaction.Commit();
        }
        using BatchingBackend backend = Open(_disk, WithKeys);
        Assert.Equal("secret 2", backend.Record(2));
        Assert.StartsWith("the encrypted record of revision 3 was", Assert.Throws<CorruptException>(() => backend.Record(3)).Message);
    }

    [Fact]
    public void LargeRecord_SentInPieces_IsDecryptedOnce()
    {
        const int ValueBytes = 1_000_000;
        using var fixture = new StoreFixture(encrypts: true);
        fixture.Put("k", new string('v', ValueBytes));
        fixture.Backend.CommitNow();
        Assert.Null(fixture.Store.Range(new RangeRequest { Key = ByteString.CopyFromUtf8("k") }.ToByteArray(), out RangeReply? reply));
        var body = new ArrayBufferWriter<byte>(2 * ValueBytes);
        long before = GC.GetAllocatedBytesForCurrentThread();
        using (reply)
        {
            while (reply!.WriteNext(body, 10_000))
            {
            }
        }
        // A collection may take the copy now and then; without it there would be a hundred.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, ValueBytes, 20 * ValueBytes);
        Assert.Equal(ValueBytes, RangeResponse.Parser.ParseFrom(body.WrittenSpan).Kvs.Single().Value.Count(static each => each == 'v'));
    }

    private static void Fill(BatchingBackend backend)
    {
        backend.Apply(1, () =>
        {
            for (int main = 2; main < 52; main++)
                backend.AppendRecord(main, $"secret {main}");
            backend.Put(Bucket.AuthUsers, Bytes("secret user"), Bytes("secret hash"));
            foreach (string role in (string[])["secret b", "secret a", "secret c"])
                backend.Put(Bucket.AuthRoles, Bytes(role), Bytes(role));
        });
        backend.CommitNow();
    }
}
