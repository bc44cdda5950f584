using Etcd.Protocol.Errors;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Etcd.Store.Apply;
using Etcd.Store.Lease;
using Etcd.Store.Mvcc;
using Google.Protobuf;

namespace Etcd.Store.Tests.Apply;

/// <summary>What the state machine counts as its memory, and what requests need that nobody can reject.</summary>
public sealed class MemoryTests : IDisposable
{
    private readonly Rooms _rooms = new();

    [Theory]
    [InlineData(240)]
    [InlineData(5000)]
    public void LeasedKeys_CountWithTheirLength_AlsoAfterARestart(int keyBytes)
    {
        Grant(7);
        Grant(8);
        long empty = _rooms.Leases.Bytes;
        for (int i = 0; i < 100; i++)
        {
            _rooms.Put(Key(i, keyBytes), lease: 7);
            _rooms.Put(Key(i, keyBytes), lease: i % 2 == 0 ? 8 : 7);
        }
        _rooms.Put(Key(0, keyBytes));
        Assert.InRange(_rooms.Leases.Bytes - empty, 99 * (keyBytes + 100), 99 * (keyBytes + 300));

        var restarted = new Lessor(_rooms.Backend, new LessorOptions());
        MvccStore.Open(_rooms.Backend, restarted, new MvccOptions()).Dispose();
        Assert.Equal(_rooms.Leases.Bytes, restarted.Bytes);

        Revoke(7);
        Revoke(8);
        Assert.Equal(0, _rooms.Leases.Bytes);
    }

    [Fact]
    public void LargestLease_WithKeysAllOverTheIndex_ReservesThePagesThatItsEndCopies()
    {
        Grant(7);
        Grant(8);
        for (int i = 0; i < 20_000; i++)
            _rooms.Put(Key(i, 20), lease: (i % 20) switch { 0 => 7, 1 when i < 12_000 => 8, _ => 0 });
        _rooms.Mvcc.Publish();
        long reserved = _rooms.Mvcc.CopyBytesFor(_rooms.Leases.MostKeys);

        Revoke(7);

        Assert.InRange(_rooms.Mvcc.Index.CopiedPages * 2048L, reserved / 2, reserved);
        Assert.Equal(600, _rooms.Leases.MostKeys);
    }

    [Fact]
    public void KeysToDelete_OnceDetached_AreNotKeptByTheList()
    {
        Grant(7);
        WeakReference first = Attach("a");
        Attach("b");
        using IEnumerator<ReadOnlyMemory<byte>> keys = _rooms.Leases.KeysToDelete(7)!.GetEnumerator();
        keys.MoveNext();
        _rooms.Leases.Detach("a"u8);
        keys.MoveNext();
        GC.Collect();
        Assert.False(first.IsAlive);
        GC.KeepAlive(keys);
    }

    [Fact]
    public void LongReplay_InOneBatch_DoesNotCopyTheWholeIndex()
    {
        const int Keys = 20_000;
        for (int i = 0; i < Keys; i++)
            _rooms.Put(Key(i, 240));
        _rooms.Mvcc.Publish();
        long before = _rooms.Mvcc.Index.PageBytes;
        for (int i = 0; i < Keys; i += 5)
            _rooms.Put(Key(i, 240));
        Assert.True(_rooms.Mvcc.Index.PageBytes < before * 3 / 2, $"{before} bytes of pages became {_rooms.Mvcc.Index.PageBytes}");
    }

    [Theory]
    [InlineData(300)]
    [InlineData(3000)]
    public void LongKeys_TakeLittleMoreThanTheirLength(int keyBytes)
    {
        for (int i = 0; i < 1000; i++)
            _rooms.Put(Key(i, keyBytes));
        _rooms.Mvcc.Publish();
        Assert.InRange(_rooms.Mvcc.IndexBytes / 1000, keyBytes, keyBytes + 150);
    }

    [Theory]
    [InlineData(20)]
    [InlineData(240)]
    [InlineData(3000)]
    public void DeletionBytes_CoverWhatTheDeletionAllocates(int keyBytes)
    {
        for (int i = 0; i < 3000; i++)
            _rooms.Put(Key(i, keyBytes));
        _rooms.Mvcc.Publish();
        long estimate = _rooms.Mvcc.DeletionBytes("0"u8, "1"u8, long.MaxValue);
        var all = new DeleteRangeRequest { Key = ByteString.CopyFromUtf8("0"), RangeEnd = ByteString.CopyFromUtf8("1") };

        _rooms.Apply(new InternalRaftRequest { DeleteRange = all });

        long needed = (3000L * keyBytes) + (_rooms.Mvcc.Index.CopiedPages * 2048L);
        Assert.InRange(estimate, needed, needed + (3000 * 256));
        Assert.Empty(_rooms.Range().Kvs);
    }

    [Fact]
    public void WriteOverTheQuota_WithALargeResponse_LeavesNoReaderOpen()
    {
        _rooms.Put("k", new string('v', 200_000));
        _rooms.Backend.CommitNow();
        _rooms.RoomBytes = 0;
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("k"), PrevKv = true };

        Assert.Equal(EtcdError.NoSpace, _rooms.Apply(new InternalRaftRequest { Put = put }).Result.Error);

        _rooms.Backend.CommitNow();
        Assert.Equal(1, _rooms.Backend.OpenReaders);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(5000, false)]
    public void LargeV2Value_SharesTheMemoryOfItsEntry_UnlessThatHoldsMuchElse(int otherBytes, bool isShared)
    {
        string value = new('ä', 50_000);
        byte[] request = new Request { ID = 1, Method = "PUT", Path = "/1/k", Val = value }.ToByteArray();
        byte[] message = [.. request, .. new byte[otherBytes]];

        AppliedEntry applied = _rooms.Apply(new Entry(1, 1, EntryType.Normal, message.AsMemory(0, request.Length)));

        Assert.Equal(value, _rooms.V2.ValueOf("/1/k"));
        Assert.Equal(isShared, applied.Result.V2.Event!.Node.Text!.Value.Utf8.Span.Overlaps(message));
    }

    public void Dispose() => _rooms.Dispose();

    private static string Key(int number, int bytes) => $"{number:0000000}".PadRight(bytes, 'k');

    [System.Runtime.CompilerServices.MethodImpl(System.Runtime.CompilerServices.MethodImplOptions.NoInlining)]
    private WeakReference Attach(string key)
    {
        byte[] bytes = System.Text.Encoding.UTF8.GetBytes(key);
        _rooms.Leases.Attach(7, bytes);
        return new WeakReference(bytes);
    }

    private void Grant(long id) => _rooms.Apply(new InternalRaftRequest { LeaseGrant = new LeaseGrantRequest { ID = id, TTL = 60 } });

    private void Revoke(long id) => _rooms.Apply(new InternalRaftRequest { LeaseRevoke = new LeaseRevokeRequest { ID = id } });
}
