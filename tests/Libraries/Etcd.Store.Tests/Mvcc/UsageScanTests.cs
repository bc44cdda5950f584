using System.Text;
using Etcd.Protocol;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Space;
using Google.Protobuf;

namespace Etcd.Store.Tests.Mvcc;

public sealed class UsageScanTests : IDisposable
{
    private readonly StoreFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [InlineData("", 1, 1000)]
    [InlineData("", 3, 1000)]
    [InlineData("", 3, 7)]
    [InlineData("a", 2, 1000)]
    [InlineData("/", 2, 4)]
    [InlineData("a/", 9, 1000)]
    public void Usage_RandomKeys_IsWhatGroupingThemGives(string prefix, uint depth, uint limit)
    {
        var random = new Random(1);
        var truth = new SortedDictionary<string, Sizes>(StringComparer.Ordinal);
        for (int i = 0; i < 600; i++)
        {
            string key = new(random.GetItems("ab/.".AsSpan(), random.Next(1, 7)));
            _fixture.Put(key, new string('v', random.Next(300)));
            KeyValue stored = _fixture.Range(new RangeRequest { Key = ByteString.CopyFromUtf8(key) }).Kvs[0];
            long history = truth.GetValueOrDefault(key)?.Bytes ?? 0;
            truth[key] = new Sizes { Keys = 1, LiveBytes = stored.CalculateSize(), HistoryBytes = history };
        }
        (string Name, Sizes Sizes)[] keys =
        [
            .. truth.Where(pair => pair.Key.StartsWith(prefix, StringComparison.Ordinal))
                .Select(pair => (pair.Key[prefix.Length..], pair.Value)),
        ];
        UsageRow[] prefixes =
        [
            .. (from level in Enumerable.Range(1, (int)depth)
                from key in keys
                let length = KeyPrefix.LengthOf(Encoding.UTF8.GetBytes(key.Name), level)
                where length > 0
                group key.Sizes by (Name: key.Name[..length], level) into same
                select new UsageRow { Name = ByteString.CopyFromUtf8(same.Key.Name), Depth = (uint)same.Key.level, Sizes = Sum(same) })
                .OrderByDescending(static row => row.Sizes.Bytes).Take((int)limit),
        ];

        UsageResponse usage = Measure(prefix, depth, limit);

        Assert.Equal(Sum(keys.Select(static key => key.Sizes)), usage.Total);
        Assert.Equal(prefixes, usage.Prefixes);
        Assert.Equal(usage.Total, Sum([usage.Rest, .. prefixes.Where(static row => row.Depth == 1).Select(static row => row.Sizes)]));
        Assert.Equal(
            keys.OrderByDescending(static key => key.Sizes.Bytes).Take((int)limit),
            usage.Keys.Select(static row => (row.Name.ToStringUtf8(), row.Sizes)));
    }

    [Fact]
    public void Usage_HistoryAndDeletedKeys_OutlastARestartAndEndWithACompaction()
    {
        for (int i = 0; i < 10; i++)
            _fixture.Put("/loop/key", new string('v', 1000));
        _fixture.Put("/gone/key", new string('v', 5000));
        _fixture.Delete("/gone/key");
        long revision = _fixture.Put("/kept/key", new string('v', 2000)).Revision;

        UsageResponse before = Measure();
        Assert.Equal(["/loop/key 1 1 9", "/gone/key 0 0 5", "/kept/key 1 2 0"], InKilobytes(before.Keys));
        Assert.Equal(["/loop/ 1 1 9", "/gone/ 0 0 5", "/kept/ 1 2 0"], InKilobytes(before.Prefixes));
        _fixture.Reopen();
        Assert.Equal(before, Measure());

        _fixture.Compact(revision);
        _fixture.FinishCompactions();
        UsageResponse after = Measure();
        Assert.Equal(["/kept/ 1 2 0", "/loop/ 1 1 0"], InKilobytes(after.Prefixes));
        Assert.Equal(new Sizes(before.Total) { HistoryBytes = 0 }, after.Total);
        _fixture.Reopen();
        Assert.Equal(after, Measure());
    }

    [Fact]
    public void Usage_ManyPrefixesAndALongKey_HasABoundedResponse()
    {
        _fixture.PublishesAtOnce = false;
        for (int i = 0; i < 1500; i++)
            _fixture.Put($"{i}/key", "v");
        _fixture.Put(new string('k', 5000) + "/key", "v");
        _fixture.Store.Publish();

        UsageResponse usage = Measure(depth: uint.MaxValue, limit: uint.MaxValue);

        Assert.Equal((1501, 1000, 501, 1000), (usage.Total.Keys, usage.Prefixes.Count, usage.Rest.Keys, usage.Keys.Count));
        Assert.Equal((new string('k', 256), true), (usage.Keys[0].Name.ToStringUtf8(), usage.Keys[0].Cut));
    }

    private static Sizes Sum(IEnumerable<Sizes> parts) => parts.Aggregate(new Sizes(), static (sum, part) => new Sizes
    {
        Keys = sum.Keys + part.Keys,
        LiveBytes = sum.LiveBytes + part.LiveBytes,
        HistoryBytes = sum.HistoryBytes + part.HistoryBytes,
    });

    private static IEnumerable<string> InKilobytes(IEnumerable<UsageRow> rows) => rows.Select(
        static row => $"{row.Name.ToStringUtf8()} {row.Sizes.Keys} {row.Sizes.LiveBytes / 1000} {row.Sizes.HistoryBytes / 1000}");

    private UsageResponse Measure(string prefix = "", uint depth = 0, uint limit = 0) => _fixture.Store.Usage(
        new UsageRequest { Prefix = ByteString.CopyFromUtf8(prefix), Depth = depth, Limit = limit }, ranges: null, CancellationToken.None);
}
