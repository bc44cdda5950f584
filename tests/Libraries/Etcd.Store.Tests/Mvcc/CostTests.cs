using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Store.Mvcc;
using Etcd.Store.Tests.Apply;
using Etcd.Store.Tests.Backend;
using Etcd.Store.Tests.Watch;
using Etcd.Store.Watch;
using Google.Protobuf;
using static Etcd.Protocol.Rpc.RangeRequest.Types;

namespace Etcd.Store.Tests.Mvcc;

/// <summary>A request does no work for what its caller did not ask about. The tests count steps, or damage the bytes that must stay
/// unread, so none depends on time.</summary>
public sealed class CostTests
{
    private const int Keys = 100, ValueBytes = 8000;

    private readonly List<CorruptException> _damage = [];

    [Theory]
    [InlineData("root", 0)]
    [InlineData("bob", 2)]
    public void PutOnALargeLease_ChecksOneKeyForEachRangeOfItsUser(string user, int checkedKeys)
    {
        using var rooms = new Rooms();
        rooms.Apply(new InternalRaftRequest { LeaseGrant = new LeaseGrantRequest { ID = 1, TTL = 60 } });
        rooms.Put("b", lease: 1);
        for (int i = 0; i < 1000; i++)
            rooms.Put($"p/{i}", lease: 1);
        rooms.EnableAuth();
        var prefix = new Permission { Key = Text("p/"), RangeEnd = Text("p0"), PermType = Permission.Types.Type.Write };
        rooms.Apply(new InternalRaftRequest { AuthRoleGrantPermission = new() { Name = "bobs", Perm = prefix } }, rooms.As("root"));

        Assert.Null(rooms.Put("p/new", lease: 1, identity: rooms.As(user)).Result.Error);

        Assert.Equal(checkedKeys, rooms.Leases.CheckedKeys);
        rooms.Put("p0", lease: 1, identity: rooms.As("root"));
        Assert.Equal(EtcdError.PermissionDenied, rooms.Put("p/new", lease: 1, identity: rooms.As("bob")).Result.Error);
    }

    [Fact]
    public void WatchesFromManyRevisions_ShareThePassOverTheHistory()
    {
        const int Watches = 20;
        using var store = new StoreFixture();
        for (int i = 0; i < Watches * 1100; i++)
            store.Put("busy", "v");
        store.Put("quiet", "v");
        using var reader = new WatchReader(store.Store.Watches);
        for (int i = Watches - 1; i >= 0; i--)
            reader.Stream.Create(new WatchCreate("quiet"u8.ToArray(), default, 2 + (i * 1100), WatchId: 0, WatchFlags.None));

        int steps = 1;
        while (store.Store.Watches.CatchUpStep())
            steps++;

        Assert.Equal(Watches, reader.ReadEvents().Count);
        Assert.InRange(steps, 1, 2 * (1 + (int)store.Store.CurrentRevision / HistoryBatch.MaxRevisions));
    }

    [Fact]
    public void WatchThatMissesLittle_DoesNotWaitForOneThatMissesMuch()
    {
        using var store = new StoreFixture();
        for (int i = 0; i < 5000; i++)
            store.Put("busy", "v");
        long last = store.Put("quiet", "v").Revision;
        using var reader = new WatchReader(store.Store.Watches);
        foreach (long start in (long[])[2, last])
            reader.Stream.Create(new WatchCreate("quiet"u8.ToArray(), default, start, WatchId: 0, WatchFlags.None));

        store.Store.Watches.CatchUpStep();
        store.Store.Watches.CatchUpStep();

        Assert.Single(reader.ReadEvents());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void KeysOnly_ReadsNoValue(bool isInTransaction)
    {
        using StoreFixture store = WithDamagedValues(damaged: _ => true);
        var request = new RangeRequest(All) { KeysOnly = true, MinCreateRevision = 3 };

        RangeResponse response = isInTransaction
            ? TxnResponse.Parser.ParseFrom(store.Txn(new TxnRequest { Success = { new RequestOp { RequestRange = request } } }).Body.Span)
                .Responses[0].ResponseRange
            : store.Range(request);

        Assert.Equal(Enumerable.Range(1, Keys - 1).Select(KeyOf), response.Kvs.Select(static pair => pair.Key.ToStringUtf8()));
        Assert.Empty(_damage);
    }

    /// <summary>These keys are longer than a list may take for each, so its end comes from the records.</summary>
    [Fact]
    public void KeysOnly_OfLongKeysWithLeasesAndHistory_EqualsThePairsWithoutValues()
    {
        using var store = new StoreFixture();
        store.Leases.Granted.Add(7);
        for (int i = 0; i < 3 * Keys; i++)
            store.Put(KeyOf(i % (2 * Keys)) + new string('x', 2 * KeyList.BytesPerKey), "v", lease: i % 3 == 0 ? 7 : 0);
        var past = new RangeRequest(All) { Revision = store.Store.CurrentRevision - (Keys / 2) };
        RangeResponse expected = store.Range(past);
        Assert.All(expected.Kvs, static pair => pair.Value = ByteString.Empty);

        Assert.Equal(expected, store.Range(new RangeRequest(past) { KeysOnly = true }));
    }

    [Theory]
    [InlineData(SortTarget.Create)]
    [InlineData(SortTarget.Version)]
    [InlineData(SortTarget.Mod)]
    public void FirstInAnOrder_ReadsNoOtherValue(SortTarget target)
    {
        using StoreFixture store = WithDamagedValues(damaged: static i => i > 0);

        RangeResponse response = store.Range(new RangeRequest(All) { SortTarget = target, SortOrder = SortOrder.Ascend, Limit = 1 });

        Assert.Equal(KeyOf(0), Assert.Single(response.Kvs).Key.ToStringUtf8());
    }

    [Theory]
    [InlineData("")]
    [InlineData("a long prefix that all values share")]
    public void SortByValue_ReadsEachValueOnce(string prefix)
    {
        byte[][] values = [.. Enumerable.Range(0, 1000).Select(i => Text($"{prefix}{i * 7919 % 1000}").ToByteArray())];
        int reads = 0;
        var order = new ValueOrder(values.Length, (int position, ref byte[]? _) =>
        {
            reads++;
            return values[position];
        });

        int[] sorted = [.. Enumerable.Range(0, values.Length).Order(order)];

        Assert.Equal(Text($"{prefix}999").ToByteArray(), values[sorted[^1]]);
        Assert.Equal(values.Length, reads);
    }

    /// <summary>With two letters, one of them zero, many values are equal, are prefixes of others, or differ only late.</summary>
    [Fact]
    public void SortByValue_OfSimilarValues_IsTheOrderOfTheirBytes()
    {
        for (int seed = 0; seed < 50; seed++)
        {
            var random = new Random(seed);
            byte[][] values = [.. Enumerable.Range(0, 100).Select(_ => random.GetItems<byte>([0, 0, 0, 0, 0, 255], random.Next(20)))];
            var order = new ValueOrder(values.Length, (int position, ref byte[]? _) => values[position]);
            int[] positions = [.. Enumerable.Range(0, values.Length)];

            Assert.Equal(positions.OrderBy(i => Convert.ToHexString(values[i]), StringComparer.Ordinal), positions.Order(order));
        }
    }

    [Fact]
    public void DeletingOrReplacingALeasedKey_ReadsNoValue()
    {
        using StoreFixture store = WithDamagedValues(damaged: _ => true, lease: 7);

        store.Put(KeyOf(0), "without a lease");
        store.Delete(KeyOf(1), KeyOf(Keys));

        Assert.Empty(store.Leases.KeysOf(7));
        Assert.Empty(_damage);
    }

    /// <summary>Ascending revisions are found by a cursor, and others by a look-up each.</summary>
    [Theory]
    [InlineData(SortOrder.Ascend, false)]
    [InlineData(SortOrder.Descend, false)]
    [InlineData(SortOrder.Ascend, true)]
    public void LongList_VerifiesAValueOnlyWhenItIsSent(SortOrder order, bool encrypts)
    {
        using StoreFixture store = WithDamagedValues(damaged: static i => i == Keys / 2, encrypts: encrypts);
        byte[] request = new RangeRequest(All) { SortOrder = order }.ToByteArray();
        Assert.Null(store.Store.Range(request, out RangeReply? reply));
        Assert.Empty(_damage);

        Assert.Throws<CorruptException>(() => StoreFixture.Decode(reply!));

        // The next client gets an error that it can retry at another member, instead of half a response.
        Assert.Throws<CorruptException>(() => store.Store.Range(request, out _));
    }

    private static RangeRequest All => new() { Key = Text("k"), RangeEnd = Text("l") };

    private static string KeyOf(int number) => $"k{number:000}";

    private static ByteString Text(string text) => ByteString.CopyFromUtf8(text);

    private StoreFixture WithDamagedValues(Func<int, bool> damaged, long lease = 0, bool encrypts = false)
    {
        var store = new StoreFixture(hasChecksums: true, encrypts: encrypts, damaged: _damage.Add);
        store.Leases.Granted.Add(lease);
        for (int i = 0; i < Keys; i++)
            store.Put(KeyOf(i), new string('v', ValueBytes), lease);
        store.Backend.CommitNow();
        List<long> middles = store.Backend.BetweenCommits(static database =>
        {
            using Bolt.BoltReadTransaction reading = database.BeginRead();
            Bolt.BoltCursor records = reading.Bucket("key"u8).Cursor();
            List<long> offsets = [];
            for (bool found = records.First(); found; found = records.Next())
                offsets.Add(records.Place.Offset + (ValueBytes / 2));
            return offsets;
        });
        using IFile file = store.Disk.OpenFile(BackendFixture.DatabasePath, FileOpenMode.ReadWrite);
        foreach (long offset in middles.Where((_, i) => damaged(i)))
            file.Write(offset, "damage"u8);
        return store;
    }
}
