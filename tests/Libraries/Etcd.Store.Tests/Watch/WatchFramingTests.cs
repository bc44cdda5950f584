using Etcd.Protocol.Rpc;
using Etcd.Store.Mvcc;
using Etcd.Store.Tests.Mvcc;
using Etcd.Store.Watch;

namespace Etcd.Store.Tests.Watch;

/// <summary>Which events share a response. Some clients read only the first event, or resume after the header's revision.</summary>
public sealed class WatchFramingTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(200)]
    public void LiveRevisions_OfOneBatch_ComeOneByOneAndInOrder_EachWithItsOwnHeader(int watches)
    {
        using var fixture = new StoreFixture { PublishesAtOnce = false };
        using WatchReader reader = Watch(fixture, watches, startRevision: 0);
        Put(fixture, revisions: 4, valueBytes: 1);
        fixture.Store.Publish();

        Assert.Equal(
            Enumerable.Range(2, 4).SelectMany(revision => Enumerable.Repeat(((long)revision, (long)revision), watches)),
            ReadAll(fixture, reader).Select(static each => (each.Header.Revision, Assert.Single(each.Events).Kv.ModRevision)));
    }

    [Fact]
    public void LiveRevisions_ThatFillTheQueueWithBytes_StillComeOneByOne()
    {
        using var fixture = new StoreFixture(options: new MvccOptions { WatchQueueBytes = 10_000 });
        using WatchReader reader = Watch(fixture, watches: 1, startRevision: 0);
        Put(fixture, revisions: 50, valueBytes: 1000);

        Assert.Equal(Enumerable.Repeat(1, 50), ReadAll(fixture, reader).Select(static each => each.Events.Count));
    }

    [Fact]
    public void History_ComesInOneResponse_WhichNoLiveRevisionJoins()
    {
        using var fixture = new StoreFixture();
        Put(fixture, revisions: 5, valueBytes: 1);
        using WatchReader reader = Watch(fixture, watches: 1, startRevision: 2);
        fixture.Store.Watches.CatchUpStep();
        Put(fixture, revisions: 2, valueBytes: 1);

        Assert.Equal([5, 1, 1], ReadAll(fixture, reader).Select(static each => each.Events.Count));
    }

    private static WatchReader Watch(StoreFixture fixture, int watches, long startRevision)
    {
        var reader = new WatchReader(fixture.Store.Watches);
        for (int i = 0; i < watches; i++)
            reader.Stream.Create(new WatchCreate("a"u8.ToArray(), RangeEnd: default, startRevision, WatchId: 0, WatchFlags.None));
        reader.ReadAll();
        return reader;
    }

    private static void Put(StoreFixture fixture, int revisions, int valueBytes)
    {
        for (int i = 0; i < revisions; i++)
            fixture.Put("a", new string('v', valueBytes));
    }

    private static List<WatchResponse> ReadAll(StoreFixture fixture, WatchReader reader)
    {
        List<WatchResponse> responses = reader.ReadAll();
        while (fixture.Store.Watches.SlowWatcherCount > 0)
        {
            fixture.Store.Watches.CatchUpStep();
            responses.AddRange(reader.ReadAll());
        }
        return responses;
    }
}
