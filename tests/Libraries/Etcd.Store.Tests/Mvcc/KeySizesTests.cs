using System.Text;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc;
using Google.Protobuf;

namespace Etcd.Store.Tests.Mvcc;

/// <summary>The sums that the index keeps, against a fresh count of the database's records.</summary>
public sealed class KeySizesTests : IDisposable
{
    private readonly StoreFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void SizeOf_AfterWritesCompactionsAndRestarts_EqualsACountOfTheRecords(int seed)
    {
        var random = new Random(seed);
        _fixture.Leases.Granted.Add(7);
        for (int round = 0; round < 8; round++)
        {
            for (int i = 0; i < 1500; i++)
                _fixture.Put(DrawKey(random), new string('v', random.Next(200)), lease: random.Next(5) == 0 ? 7 : 0);
            _fixture.Delete($"/{random.Next(4)}/", $"/{random.Next(6)}/5");
            PutAndDeleteInOneRevision("/9/twice");
            if (round % 2 == 1)
                _fixture.Compact(_fixture.Store.CurrentRevision - random.Next(1000));
            do
                _fixture.FinishCompactions();
            while (_fixture.Store.HasIndexWork);

            AssertEqualsRecords(random);
            KeySizes before = _fixture.Store.SizeOf([0], [0]);
            if (round % 3 == 2)
                _fixture.Reopen();
            Assert.Equal(before, _fixture.Store.SizeOf([0], [0]));
        }
    }

    [Fact]
    public void SizeOf_AVeryLargeValue_IsRoundedToKibibytes_AndLeavesTheVersionAlone()
    {
        _fixture.Put("k", "small");
        _fixture.Put("k", new string('v', 3 << 20));

        Assert.Equal(3 << 20, _fixture.Store.SizeOf("k"u8, []).LiveBytes);
        Assert.Equal(2, _fixture.Range(new RangeRequest { Key = ByteString.CopyFromUtf8("k"), KeysOnly = true }).Kvs[0].Version);
    }

    private static string DrawKey(Random random) =>
        $"/{random.Next(6)}/{(random.Next(20) == 0 ? new string('5', 300) : "")}{random.Next(900)}";

    private void PutAndDeleteInOneRevision(string key) => Assert.Null(_fixture.Txn(new TxnRequest
    {
        Success =
        {
            new RequestOp { RequestPut = new PutRequest { Key = ByteString.CopyFromUtf8(key) } },
            new RequestOp { RequestDeleteRange = new() { Key = ByteString.CopyFromUtf8("/9/"), RangeEnd = ByteString.CopyFrom(0) } },
        },
    }).Error);

    private void AssertEqualsRecords(Random random)
    {
        Dictionary<string, KeySizes> counted = CountRecords();
        for (int i = 0; i < 20; i++)
        {
            (string first, string end) = (DrawKey(random), i == 0 ? "0" : DrawKey(random));
            KeySizes expected = counted
                .Where(each => string.CompareOrdinal(each.Key, first) >= 0 && string.CompareOrdinal(each.Key, end) < 0)
                .Aggregate(default(KeySizes), static (sum, each) => sum + each.Value);
            Assert.Equal(expected, _fixture.Store.SizeOf(Encoding.UTF8.GetBytes(first), Encoding.UTF8.GetBytes(end)) with { MemoryBytes = 0 });
            Assert.Equal(counted.GetValueOrDefault(first), _fixture.Store.SizeOf(Encoding.UTF8.GetBytes(first), []) with { MemoryBytes = 0 });
        }
    }

    private Dictionary<string, KeySizes> CountRecords()
    {
        Dictionary<string, KeySizes> counted = [];
        BackendView view = _fixture.Backend.Pin();
        for (RecordCursor cursor = view.Scan(default); cursor.MoveNext();)
        {
            string key = KeyValue.Parser.ParseFrom(cursor.Value).Key.ToStringUtf8();
            long older = counted.GetValueOrDefault(key).Bytes, bytes = cursor.Value.Length;
            counted[key] = cursor.IsTombstone ? new KeySizes(0, 0, older + bytes, 0) : new KeySizes(1, bytes, older, 0);
        }
        view.Unpin();
        return counted;
    }
}
