using System.Text;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.Store.Apply;
using Etcd.Store.Mvcc;
using Etcd.Store.Tests.Mvcc;
using Etcd.Store.Watch;
using Etcd.TestKit;
using Google.Protobuf;

namespace Etcd.Store.Tests.Watch;

public class WatchHubTests
{
    /// <summary>One of these sizes makes a batch of history fill more than half of the queue, without overflowing it.</summary>
    [Theory]
    [InlineData(100_000)]
    [InlineData(150_000)]
    [InlineData(220_000)]
    [InlineData(330_000)]
    public void CatchUp_DrivenOnlyByWakeUps_ReachesThePresent(int queueBytes)
    {
        const int Writes = 2100;
        using var fixture = new StoreFixture(options: new MvccOptions { WatchQueueBytes = queueBytes });
        using var reader = new WatchReader(fixture.Store.Watches);
        for (int i = 0; i < Writes; i++)
            fixture.Put("k", new string('v', 100));
        (bool isWoken, int events) = (false, 0);
        fixture.Store.Watches.WorkArrived = () => isWoken = true;

        reader.Stream.Create(new WatchCreate("k"u8.ToArray(), default, StartRevision: 2, WatchId: 0, WatchFlags.None));
        while (isWoken)
        {
            isWoken = fixture.Store.Watches.CatchUpStep();
            events += reader.ReadEvents().Count;
        }

        Assert.Equal(Writes, events);
    }

    [Fact]
    public void CatchUp_BesideAnotherUsersFlood_GetsEverySecondStep()
    {
        const int Writes = 2500;
        using var fixture = new StoreFixture();
        using WatchReader flood = new(fixture.Store.Watches), neighbour = new(fixture.Store.Watches);
        (flood.Stream.Client, neighbour.Stream.Client) = (new WatchClient("", "flood", ""), new WatchClient("", "neighbour", ""));
        for (int i = 0; i < Writes; i++)
            fixture.Put("k", "v");
        for (int i = 0; i < 5000; i++)
            flood.Stream.Create(new WatchCreate("other"u8.ToArray(), default, StartRevision: 2, WatchId: 0, WatchFlags.None));
        neighbour.Stream.Create(new WatchCreate("k"u8.ToArray(), default, StartRevision: 2, WatchId: 0, WatchFlags.None));

        int events = 0;
        for (int step = 0; step < 6; step++)
        {
            flood.ReadAll();
            fixture.Store.Watches.CatchUpStep();
            events += neighbour.ReadEvents().Count;
        }

        Assert.Equal(Writes, events);
    }

    [Fact]
    public void Watches_MoreThanFit_AreRefusedUntilOthersEnd()
    {
        using var fixture = new StoreFixture(options: new MvccOptions { Memory = new(Heaps.WithSessions(133_000)) });
        using var greedy = new WatchReader(fixture.Store.Watches);
        using var other = new WatchReader(fixture.Store.Watches);
        for (int i = 0; i < 1000; i++)
            Watch(greedy, "a");
        Assert.Equal(EtcdError.TooManyWatches, greedy.ReadAll()[^1].CancelReason);
        int fitted = fixture.Store.Watches.WatcherCount;

        Assert.True(greedy.Stream.CloseStep());
        fixture.Put("a", "between two steps");
        Assert.Empty(greedy.ReadAll());
        greedy.Stream.Dispose();
        for (int i = 0; i < 1000; i++)
            Watch(other, "a");
        Assert.Equal(fitted, fixture.Store.Watches.WatcherCount);
    }

    [Theory]
    [InlineData(0, "")]
    [InlineData(1, "")]
    [InlineData(2, "")]
    [InlineData(0, "b")]
    [InlineData(2, "\0")]
    public void Cancel_OneOfThreeAlike_LeavesTheOthers(long cancelled, string end)
    {
        using var fixture = new StoreFixture();
        using var reader = new WatchReader(fixture.Store.Watches);
        for (int i = 0; i < 3; i++)
            Watch(reader, "a", end);
        reader.Stream.Cancel(cancelled);
        reader.ReadAll();
        fixture.Put("a", "v");
        Assert.Equal(new long[] { 0, 1, 2 }.Except([cancelled]), reader.ReadAll().Select(static response => response.WatchId));
        Assert.Equal([end, end], reader.Stream.Ranges().Select(static range => Encoding.UTF8.GetString(range.RangeEnd.Span)));
    }

    [Fact]
    public void Streams_ShareOneBudget()
    {
        using var fixture = new StoreFixture(options: new MvccOptions { Memory = new(Heaps.WithEvents(100_000)) });
        using var first = new WatchReader(fixture.Store.Watches);
        using var second = new WatchReader(fixture.Store.Watches);
        Watch(first, "a");
        Watch(second, "a");
        for (int i = 0; i < 8; i++)
            fixture.Put("a", new string('v', 10_000));
        Assert.Equal(10, fixture.Store.Watches.QueuedEvents);
        Assert.Equal(2, fixture.Store.Watches.SlowWatcherCount);
    }

    [Fact]
    public void SlowWatcher_QueueFull_FallsBehindAndLosesNothing()
    {
        using var fixture = new StoreFixture(options: new MvccOptions { WatchQueueBytes = 3000 });
        int work = 0;
        fixture.Store.Watches.WorkArrived = () => work++;
        using var slow = new WatchReader(fixture.Store.Watches);
        using var quick = new WatchReader(fixture.Store.Watches);
        Watch(slow, "a");
        Watch(quick, "a");
        List<long> quickly = [];
        for (int i = 0; i < 100; i++)
        {
            fixture.Put("a", new string('v', 100));
            quickly.AddRange(quick.ReadEvents().Select(change => change.Kv.ModRevision));
        }
        Assert.Equal(Enumerable.Range(2, 100).Select(revision => (long)revision), quickly);
        Assert.Equal(1, fixture.Store.Watches.SlowWatcherCount);
        Assert.False(fixture.Store.Watches.CatchUpStep()); // No room yet, so nobody is worth asking for.
        Assert.Equal(0, work);

        List<long> slowly = [];
        for (int round = 0; fixture.Store.Watches.SlowWatcherCount > 0; round++)
        {
            Assert.True(round < 20);
            slowly.AddRange(slow.ReadEvents().Select(change => change.Kv.ModRevision));
            Assert.Equal(round + 1, work); // There is room again.
            fixture.Store.Watches.CatchUpStep();
        }
        slowly.AddRange(slow.ReadEvents().Select(change => change.Kv.ModRevision));
        Assert.Equal(quickly, slowly);
        fixture.Put("a", "live");
        Assert.Equal(102, Assert.Single(slow.ReadEvents()).Kv.ModRevision);
    }

    [Fact]
    public void Report_OneClientDoesNotRead_ComesFirstWithWhatItMisses()
    {
        using var fixture = new StoreFixture(options: new MvccOptions { WatchQueueBytes = 3000 });
        WatchHub hub = fixture.Store.Watches;
        using var idle = new WatchReader(hub);
        using var slow = new WatchReader(hub);
        Watch(idle, "b");
        Watch(slow, "a");
        for (int i = 0; i < 100; i++)
            fixture.Put("a", new string('v', 100));
        Assert.Equal([100, 0], hub.Report(static _ => true, most: 5, out _).Select(static watch => watch.RevisionsBehind));
        int read = slow.ReadEvents().Count;
        Assert.Equal((100L - read, 2), (Assert.Single(hub.Report(static _ => true, most: 1, out int count)).RevisionsBehind, count));
        Assert.Empty(hub.Report(static _ => false, most: 5, out _));
    }

    [Fact]
    public void SlowWatcher_OvertakenByACompaction_IsTold()
    {
        using var fixture = new StoreFixture(options: new MvccOptions { WatchQueueBytes = 1000 });
        using var slow = new WatchReader(fixture.Store.Watches);
        Watch(slow, "a");
        for (int i = 0; i < 50; i++)
            fixture.Put("a", new string('v', 100));
        fixture.Compact(51);
        fixture.FinishCompactions();
        List<Event> queued = slow.ReadEvents();
        Assert.InRange(queued.Count, 1, 20);
        fixture.Store.Watches.CatchUpStep();
        WatchResponse last = Assert.Single(slow.ReadAll());
        Assert.Equal((true, 51, 0), (last.Canceled, last.CompactRevision, last.Header.Revision));
    }

    [Fact]
    public void WatchFromTheCompactedRevision_GetsNoPreviousPair_WhileTheRecordsAreStillThere()
    {
        using var fixture = new StoreFixture();
        fixture.Put("k", "compacted");
        long revision = fixture.Delete("k").Revision;
        fixture.Compact(revision);
        using var reader = new WatchReader(fixture.Store.Watches);
        reader.Stream.Create(new WatchCreate("k"u8.ToArray(), default, revision, WatchId: 0, WatchFlags.PreviousKeyValue));

        fixture.Store.Watches.CatchUpStep();

        Assert.Null(Assert.Single(reader.ReadEvents()).PrevKv);
    }

    [Fact]
    public void OneRequestWithVeryManyChanges_WatchersReadThemFromHistory()
    {
        using var fixture = new StoreFixture();
        const int Keys = 60_000;
        fixture.Backend.BeginApply(1, 1);
        for (int i = 0; i < Keys; i++)
            fixture.Store.Put(new PutRequest { Key = ByteString.CopyFromUtf8($"{i:d6}") }.ToByteArray());
        fixture.Backend.EndApply();
        fixture.Store.Publish();
        using var reader = new WatchReader(fixture.Store.Watches, fragmentBytes: long.MaxValue);
        Watch(reader, "0", "\0");
        ApplyResult deleted = default;
        fixture.Backend.BeginApply(2, 1);
        deleted = fixture.Store.DeleteRange(new DeleteRangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) }.ToByteArray());
        fixture.Backend.EndApply();
        fixture.Store.Publish();
        Assert.Equal(Keys, DeleteRangeResponse.Parser.ParseFrom(deleted.TakeBody().Span).Deleted);
        Assert.Equal(1, fixture.Store.Watches.SlowWatcherCount);
        while (fixture.Store.Watches.CatchUpStep())
        {
        }
        List<WatchResponse> responses = [.. reader.ReadAll().Where(response => !response.Created)];
        Assert.Equal(Keys, Assert.Single(responses).Events.Count); // All events of one revision in one response.
    }

    [Fact]
    public void Fragment_LargeResponse_IsSplitBetweenEvents()
    {
        using var fixture = new StoreFixture();
        using var reader = new WatchReader(fixture.Store.Watches, fragmentBytes: 1000);
        Watch(reader, "a", "\0", WatchFlags.Fragment);
        Watch(reader, "a", "\0");
        reader.ReadAll();
        var txn = new TxnRequest();
        foreach (char key in "abcdefg")
            txn.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = ByteString.CopyFromUtf8(key.ToString()), Value = ByteString.CopyFrom(new byte[300]) } });
        txn.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = ByteString.CopyFromUtf8("h"), Value = ByteString.CopyFrom(new byte[3000]) } });
        fixture.Txn(txn);
        ILookup<long, WatchResponse> byWatch = reader.ReadAll().ToLookup(response => response.WatchId);
        Assert.Equal([3, 3, 1, 1], byWatch[0].Select(response => response.Events.Count));
        Assert.Equal([true, true, true, false], byWatch[0].Select(response => response.Fragment));
        Assert.Equal("abcdefgh", string.Concat(byWatch[0].SelectMany(response => response.Events).Select(change => change.Kv.Key.ToStringUtf8())));
        WatchResponse whole = Assert.Single(byWatch[1]);
        Assert.Equal((8, false), (whole.Events.Count, whole.Fragment));
    }

    [Fact]
    public void OneEventManyWatchers_ShareItsBytes()
    {
        using var fixture = new StoreFixture();
        WatchStream[] streams = [.. Enumerable.Range(0, 10).Select(_ => fixture.Store.Watches.OpenStream(static () => { }))];
        foreach (WatchStream stream in streams)
            stream.Create(new WatchCreate("a"u8.ToArray(), default, 0, 0, WatchFlags.None));
        fixture.Put("a", "1");
        var bytes = new HashSet<byte[]>(ReferenceEqualityComparer.Instance);
        foreach (WatchStream stream in streams)
        {
            Assert.True(stream.TryRead(out WatchPiece created) && created.Created);
            Assert.True(stream.TryRead(out WatchPiece piece));
            Assert.True(System.Runtime.InteropServices.MemoryMarshal.TryGetArray(piece.Event(0), out ArraySegment<byte> segment));
            bytes.Add(segment.Array!);
        }
        Assert.Single(bytes);
    }

    [Fact]
    public void Readable_IsCalledWhenTheQueueStopsBeingEmpty()
    {
        using var fixture = new StoreFixture();
        using var reader = new WatchReader(fixture.Store.Watches);
        Watch(reader, "a");
        fixture.Put("a", "1");
        fixture.Put("a", "2");
        Assert.Equal(1, reader.Wakes);
        reader.ReadAll();
        fixture.Put("a", "3");
        Assert.Equal(2, reader.Wakes);
    }

    [Fact]
    public void Dispose_WatchersAreGoneAndWritesGoOn()
    {
        using var fixture = new StoreFixture();
        var reader = new WatchReader(fixture.Store.Watches);
        Watch(reader, "a");
        Watch(reader, "a", "\0");
        Assert.Equal((2, 1), (fixture.Store.Watches.WatcherCount, fixture.Store.Watches.StreamCount));
        reader.Dispose();
        Assert.Equal((0, 0), (fixture.Store.Watches.WatcherCount, fixture.Store.Watches.StreamCount));
        fixture.Put("a", "1");
        Assert.False(reader.Stream.TryRead(out _));
        Assert.Equal(-1, reader.Stream.Create(new WatchCreate("a"u8.ToArray(), default, 0, 0, WatchFlags.None)));
    }

    [Fact]
    public void Refuse_DecidedElsewhere_IsCreatedAndCanceled()
    {
        using var fixture = new StoreFixture();
        using var reader = new WatchReader(fixture.Store.Watches);
        reader.Stream.Refuse("rpc error: code = PermissionDenied desc = etcdserver: permission denied");
        WatchResponse response = Assert.Single(reader.ReadAll());
        Assert.Equal((true, true, -1, 1), (response.Created, response.Canceled, response.WatchId, response.Header.Revision));
    }

    [Fact]
    public void UnpublishedWrites_AreNotHandedOut()
    {
        using var fixture = new StoreFixture { PublishesAtOnce = false };
        using var reader = new WatchReader(fixture.Store.Watches);
        fixture.Put("a", "1");
        Watch(reader, "a");
        Assert.Empty(reader.ReadEvents());
        fixture.Put("a", "2");
        fixture.Store.Publish();
        // The watch began when revision 1 was what everybody saw, so both are news to it.
        Assert.Equal([2, 3], reader.ReadEvents().Select(change => change.Kv.ModRevision));
    }

    [Theory]
    [InlineData(true, "old", "old")]
    [InlineData(false, "old", null)]
    public void KeyChangesTwiceInARevision_LiveOrFromHistory_PreviousPairIsOfTheRevisionBefore(bool putsFirst, string first, string? second)
    {
        using var fixture = new StoreFixture();
        using WatchReader live = new(fixture.Store.Watches), late = new(fixture.Store.Watches);
        fixture.Put("a", "old");
        Watch(live, "a", flags: WatchFlags.PreviousKeyValue);
        ByteString key = ByteString.CopyFromUtf8("a");
        RequestOp put = new() { RequestPut = new() { Key = key, Value = key } };
        RequestOp delete = new() { RequestDeleteRange = new() { Key = key, RangeEnd = ByteString.CopyFrom(0) } };
        fixture.Txn(new TxnRequest { Success = { putsFirst ? put : delete, putsFirst ? delete : put } });
        late.Stream.Create(new WatchCreate(key.Memory, default, 3, 0, WatchFlags.PreviousKeyValue));
        fixture.Store.Watches.CatchUpStep();

        Assert.Equal([first, second], live.ReadEvents().Select(static change => change.PrevKv?.Value.ToStringUtf8()));
        Assert.Equal([first, second], late.ReadEvents().Select(static change => change.PrevKv?.Value.ToStringUtf8()));
    }

    private static void Watch(WatchReader reader, string key, string end = "", WatchFlags flags = WatchFlags.None) =>
        reader.Stream.Create(new WatchCreate(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(end), 0, 0, flags));
}
