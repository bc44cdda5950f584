using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Store.Tests.Mvcc;

/// <summary>The field <c>count</c> of the pages of a list.</summary>
public sealed class PastCountTests : IDisposable
{
    private const int Keys = 4000, PageKeys = 100;

    private readonly StoreFixture _store = new();
    private readonly long _revision;

    public PastCountTests()
    {
        for (int i = 0; i < Keys; i++)
            _store.Put(KeyOf(i), "v");
        _revision = _store.Store.CurrentRevision;
        _store.Delete(KeyOf(500), KeyOf(700));
        _store.Put("z", "v");
    }

    public void Dispose() => _store.Dispose();

    [Fact]
    public void Pages_OfOneList_DoNotEachVisitTheRest()
    {
        for (int first = 0; first < Keys; first += PageKeys)
            Assert.Equal(Keys - first, Count(KeyOf(first), "l", _revision, PageKeys));

        Assert.InRange(_store.Store.PastCounts.VisitedKeys, Keys, 4 * Keys);
    }

    [Fact]
    public void Pages_InAnyOrderBesideWritesAndACompaction_CountAsWholeRangesDo()
    {
        var random = new Random(1);
        string[] ends = ["l", "\0", KeyOf(2500)];
        for (int step = 0; step < 300; step++)
        {
            _store.Delete(KeyOf(random.Next(Keys)));
            _store.Put(KeyOf(random.Next(Keys)) + "+", "v");
            if (step == 150)
            {
                _store.Compact(_revision);
                _store.FinishCompactions();
            }
            (string key, string end) = (KeyOf(random.Next(40) * PageKeys), ends[random.Next(ends.Length)]);
            long revision = _revision + random.Next(3);
            Assert.Equal(Count(key, end, revision, limit: 0), Count(key, end, revision, PageKeys));
        }
    }

    private static string KeyOf(int number) => $"k{number:0000}";

    private long Count(string key, string end, long revision, long limit) => _store.Range(new RangeRequest
    {
        Key = ByteString.CopyFromUtf8(key),
        RangeEnd = ByteString.CopyFromUtf8(end),
        Revision = revision,
        Limit = limit,
    }).Count;
}
