using System.Buffers;
using System.Text;
using Etcd.Foundation;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Store.Mvcc;
using Etcd.Store.Tests.Mvcc;
using Etcd.Store.Watch;
using Etcd.TestKit;
using Google.Protobuf;

namespace Etcd.Store.Tests.Watch;

/// <summary>Events for which a member has no memory.</summary>
public sealed class StoredEventsTests
{
    private const int Keys = 40, ValueBytes = 50_000;

    private static MvccOptions Little => new() { Memory = new(Heaps.WithEvents(100_000)) };

    [Theory]
    [InlineData(WatchFlags.PreviousKeyValue, false)]
    [InlineData(WatchFlags.PreviousKeyValue, true)]
    [InlineData(WatchFlags.PreviousKeyValue | WatchFlags.Fragment, false)]
    [InlineData(WatchFlags.PreviousKeyValue | WatchFlags.Fragment, true)]
    public void LargeDeletion_ComesAsWithMuchMemory(WatchFlags flags, bool isFromHistory)
    {
        Assert.Equal(Read(new MvccOptions(), isStored: false), Read(Little, isStored: true));

        List<WatchResponse> Read(MvccOptions options, bool isStored)
        {
            using StoreFixture fixture = Fill(options);
            using var reader = new WatchReader(fixture.Store.Watches, fragmentBytes: 3 * ValueBytes);
            if (isFromHistory)
                fixture.Delete("k", "l");
            Watch(reader.Stream, "k1", "k3", flags, start: Keys + 2);
            fixture.Delete("k", "l");
            fixture.Store.Watches.CatchUpStep();
            List<WatchResponse> responses = reader.ReadAll()[1..];
            Assert.Equal(20, responses.Sum(static response => response.Events.Count(static change => change.PrevKv.Value.Length == ValueBytes)));
            Assert.Equal(isStored, reader.StoredPieces > 0);
            return responses;
        }
    }

    [Fact]
    public void LargeDeletion_IsNotCopied()
    {
        using StoreFixture fixture = Fill(Little);
        using var reader = new WatchReader(fixture.Store.Watches);
        Watch(reader.Stream, "k", "l", WatchFlags.PreviousKeyValue);
        Watch(reader.Stream, "k", "l", WatchFlags.PreviousKeyValue, start: Keys + 2);
        long before = GC.GetAllocatedBytesForCurrentThread();

        fixture.Delete("k", "l");
        Watch(reader.Stream, "k", "l", WatchFlags.PreviousKeyValue, start: Keys + 2);
        fixture.Store.Watches.CatchUpStep();

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Keys * ValueBytes / 4);
        Assert.Equal(3 * Keys, reader.ReadEvents().Count);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1000)]
    [InlineData(3 * ValueBytes)]
    public void Compaction_AmidAResponse_BreaksItOff(int writtenBytes)
    {
        using StoreFixture fixture = Fill(Little);
        using WatchStream stream = fixture.Store.Watches.OpenStream(static () => { }, fragmentBytes: 5 * ValueBytes);
        Watch(stream, "k", "l", WatchFlags.PreviousKeyValue | WatchFlags.Fragment);
        stream.TryRead(out _);
        long deletedAt = fixture.Delete("k", "l").Revision;
        Assert.True(stream.TryRead(out WatchPiece piece));
        Assert.Throws<InvariantException>(() => piece.EventBytes); // Unmeasured, it must not pass for an empty response.
        piece = stream.Measure(piece);
        var output = new ArrayBufferWriter<byte>();
        long promisedBytes = piece.EventBytes;
        piece.Stored!.WriteNext(output, writtenBytes);

        fixture.Compact(deletedAt);
        fixture.FinishCompactions();

        Assert.Equal(EtcdError.EventsCompacted, Assert.Throws<EtcdException>(() => piece.Stored.WriteNext(output, int.MaxValue)).Error);
        Assert.InRange(output.WrittenCount, 0, promisedBytes - 1);
    }

    [Fact]
    public void Compaction_OfEventsThatWait_EndsTheStreamWithoutAGap()
    {
        using StoreFixture fixture = Fill(Little);
        using var reader = new WatchReader(fixture.Store.Watches);
        Watch(reader.Stream, "k", "l", WatchFlags.PreviousKeyValue);
        reader.ReadAll();
        fixture.Delete("k", "l");
        fixture.Compact(fixture.Put("k", "later").Revision);
        fixture.FinishCompactions();

        Assert.Throws<EtcdException>(reader.ReadAll);
    }

    [Fact]
    public void Batch_OfMoreRecordsThanFit_IsReadFromHistory()
    {
        using StoreFixture fixture = Fill(Little);
        using var reader = new WatchReader(fixture.Store.Watches);
        Watch(reader.Stream, "k00", "", WatchFlags.None);
        fixture.PublishesAtOnce = false;
        for (int i = 0; i < 3; i++)
            fixture.Put(new PutRequest { Key = ByteString.CopyFromUtf8("k00"), IgnoreValue = true });
        fixture.Store.Publish();

        Assert.Equal(1, fixture.Store.Watches.SlowWatcherCount);
        fixture.Store.Watches.CatchUpStep();
        Assert.Equal([2, 3, 4], reader.ReadEvents().Select(static change => change.Kv.Version));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Streams_ThatDoNotRead_AreCutOffUnlessTheyShareTheirEvents(bool share)
    {
        using var fixture = new StoreFixture(options: Little);
        using var quick = new WatchReader(fixture.Store.Watches);
        Watch(quick.Stream, "k", "l", WatchFlags.None);
        List<int> cutOff = [];
        quick.Stream.CutOff = () => cutOff.Add(-1);
        for (int i = 0; i < Keys; i++)
        {
            int number = i;
            WatchStream stalled = fixture.Store.Watches.OpenStream(static () => { });
            stalled.CutOff = () => cutOff.Add(number);
            Watch(stalled, $"k{(share ? 0 : i):d2}", "", WatchFlags.None);
            stalled.TryRead(out _);
        }

        for (int i = 0; i < Keys; i++)
        {
            fixture.Put($"k{i:d2}", new string('v', 30_000));
            Assert.Single(quick.ReadEvents());
        }

        // Six events fit into twice the budget.
        Assert.Equal(Enumerable.Range(0, share ? 0 : Keys - 6), cutOff);
    }

    [Fact]
    public void Stream_WithManyUnreadAnswers_IsBacklogged_AndGetsNoMoreProgress()
    {
        using var fixture = new StoreFixture(options: Little);
        using var reader = new WatchReader(fixture.Store.Watches);
        Watch(reader.Stream, "k", "", WatchFlags.ProgressNotify);

        for (int i = 0; i < 1000; i++)
            reader.Stream.NotifyProgress();

        Assert.True(reader.Stream.IsBacklogged);
        Assert.InRange(reader.ReadAll().Count, 32, 100);
        Assert.False(reader.Stream.IsBacklogged);
    }

    private static StoreFixture Fill(MvccOptions options)
    {
        var fixture = new StoreFixture(options: options);
        for (int i = 0; i < Keys; i++)
        {
            fixture.Put($"k{i:d2}", new string((char)('A' + i), ValueBytes));
            if (i == Keys / 2)
                fixture.Backend.CommitNow();
        }
        return fixture;
    }

    private static void Watch(WatchStream stream, string key, string end, WatchFlags flags, long start = 0) =>
        stream.Create(new WatchCreate(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(end), start, WatchId: 0, flags));
}
