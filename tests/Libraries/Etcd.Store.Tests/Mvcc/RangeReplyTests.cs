using System.Buffers;
using System.Runtime.CompilerServices;
using Etcd.Protocol.Rpc;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc;
using Google.Protobuf;

namespace Etcd.Store.Tests.Mvcc;

/// <summary>Answers that are written piece by piece while the store goes on.</summary>
public class RangeReplyTests
{
    private const int Keys = 400;

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void Answer_StaysTheSame_WhileTheStoreIsRewrittenAndCompacted(bool catchesUp, bool keysOnly)
    {
        using var fixture = NewStore(out List<string> expected);
        RangeReply reply = Open(fixture, keysOnly);
        var body = new ArrayBufferWriter<byte>();
        Assert.True(reply.WriteNext(body, 500));
        for (int i = 0; i < Keys; i++)
            fixture.Put($"k{i:d3}", "newer");
        long revision = fixture.Delete("k", "l").Revision;
        if (catchesUp)
            reply.CatchUp();
        fixture.Compact(revision);
        fixture.FinishCompactions();
        fixture.Backend.CommitNow();
        if (catchesUp)
            reply.CatchUp(); // Everything that is left was compacted away.
        fixture.Put("k", "newest");
        fixture.Backend.CommitNow();
        while (reply.WriteNext(body, 500))
        {
        }
        RangeResponse response = Finish(reply, body);
        Assert.Equal(Keys, response.Count);
        Assert.Equal(expected.Select(value => keysOnly ? "" : value), response.Kvs.Select(pair => pair.Value.ToStringUtf8()));
        Assert.Equal(Enumerable.Range(0, Keys).Select(i => $"k{i:d3}"), response.Kvs.Select(pair => pair.Key.ToStringUtf8()));
    }

    [Fact]
    public void OldPages_AreHeldUntilTheAnswerIsWrittenCatchesUpOrIsDisposed()
    {
        using var fixture = NewStore(out _);
        int idle = fixture.Backend.OpenReaders;
        var ends = new Action<RangeReply>[] { static reply => WriteAll(reply), static reply => reply.CatchUp(), static reply => reply.Dispose() };
        foreach (Action<RangeReply> end in ends)
        {
            using RangeReply reply = Open(fixture, keysOnly: false);
            fixture.Put("other", "1");
            fixture.Backend.CommitNow();
            Assert.Equal(idle + 1, fixture.Backend.OpenReaders);
            end(reply);
            Assert.Equal(idle, fixture.Backend.OpenReaders);
        }
    }

    [Fact]
    public void CatchUp_AtAnyMoment_LosesAndDoublesNothing()
    {
        using var fixture = NewStore(out _);
        byte[] whole = WriteAll(Open(fixture, keysOnly: false));
        for (int piecesBefore = 0; piecesBefore < 40; piecesBefore++)
        {
            using RangeReply reply = Open(fixture, keysOnly: false);
            var body = new ArrayBufferWriter<byte>();
            for (int i = 0; i < piecesBefore; i++)
                reply.WriteNext(body, 1000);
            fixture.Put("other", $"{piecesBefore}");
            fixture.Backend.CommitNow();
            reply.CatchUp();
            reply.CatchUp();
            while (reply.WriteNext(body, 1000))
            {
            }
            Assert.Equal(whole, body.WrittenSpan.ToArray());
            reply.Dispose();
            reply.CatchUp(); // A timer may come late.
        }
    }

    [Fact]
    public void LargeValues_SortedByValueAndCompactedAway_AreNeverCopied()
    {
        using var fixture = new StoreFixture();
        for (int i = 0; i < 8; i++)
            fixture.Put($"k{i}", new string((char)('z' - i), 500_000));
        fixture.Backend.CommitNow();
        var request = new RangeRequest { Key = ByteString.CopyFromUtf8("k"), RangeEnd = ByteString.CopyFromUtf8("l"), SortTarget = RangeRequest.Types.SortTarget.Value };
        var body = new ArrayBufferWriter<byte>();
        RangeReply? reply = null;
        AssertAllocatesLittle(() => Assert.Null(fixture.Store.Range(request.ToByteArray(), out reply)));
        AssertAllocatesLittle(() => reply!.WriteNext(body, 1000));
        fixture.Compact(fixture.Delete("k", "l").Revision);
        fixture.FinishCompactions();
        fixture.Backend.CommitNow();

        AssertAllocatesLittle(() => Assert.Equal(63, Enumerable.Range(0, 100).TakeWhile(_ => reply!.CatchUp()).Count()));

        while (reply!.WriteNext(body, 100_000))
        {
        }
        Assert.Equal("stuvwxyz", string.Concat(Finish(reply, body).Kvs.Select(static pair => (char)pair.Value.Distinct().Single())));
    }

    [Fact]
    public void Commit_WhileAnAnswerWaits_FreesTheBatch()
    {
        using var fixture = NewStore(out List<string> expected);
        RangeReply reply = Open(fixture, keysOnly: false);
        WeakReference pending = PendingRecords(fixture);
        var body = new ArrayBufferWriter<byte>();
        reply.WriteNext(body, 5000);

        fixture.Backend.CommitNow();
        GC.Collect();

        Assert.False(pending.IsAlive);
        reply.WriteNext(body, int.MaxValue);
        Assert.Equal(expected, Finish(reply, body).Kvs.Select(static pair => pair.Value.ToStringUtf8()));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference PendingRecords(StoreFixture fixture)
    {
        BackendView view = fixture.Backend.Pin();
        view.Unpin();
        return new WeakReference(view.Batches[^1].Records);
    }

    private static void AssertAllocatesLittle(Action work)
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        work();
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 400_000);
    }

    /// <summary>Values of very different sizes, written in an order that is not the keys', some of them overwritten; half in pages, half pending.</summary>
    [Fact]
    public void CatchUp_AfterTheDatabaseWasClosed_KeepsTheResponse()
    {
        using var fixture = NewStore(out List<string> expected);
        using RangeReply reply = Open(fixture, keysOnly: false);
        fixture.Reopen();

        Assert.True(reply.CatchUp());
        Assert.Equal(expected.Count, RangeResponse.Parser.ParseFrom(WriteAll(reply)).Kvs.Count);
    }

    private static StoreFixture NewStore(out List<string> expected)
    {
        var random = new Random(7);
        var fixture = new StoreFixture();
        int[] order = [.. Enumerable.Range(0, Keys)];
        random.Shuffle(order);
        var values = new string[Keys];
        for (int step = 0; step < Keys; step++)
        {
            int key = order[step];
            values[key] = new string((char)('a' + (key % 26)), random.Next(10) == 0 ? random.Next(9000) : random.Next(60));
            fixture.Put($"k{key:d3}", "old");
            fixture.Put($"k{key:d3}", values[key]);
            if (step == Keys / 2)
                fixture.Backend.CommitNow();
        }
        expected = [.. values];
        return fixture;
    }

    private static RangeReply Open(StoreFixture fixture, bool keysOnly)
    {
        var request = new RangeRequest { Key = ByteString.CopyFromUtf8("k"), RangeEnd = ByteString.CopyFromUtf8("l"), KeysOnly = keysOnly };
        Assert.Null(fixture.Store.Range(request.ToByteArray(), out RangeReply? reply));
        return reply!;
    }

    private static byte[] WriteAll(RangeReply reply)
    {
        var body = new ArrayBufferWriter<byte>();
        while (reply.WriteNext(body, 1000))
        {
        }
        Assert.Equal(reply.BodyBytes, body.WrittenCount);
        return body.WrittenSpan.ToArray();
    }

    private static RangeResponse Finish(RangeReply reply, ArrayBufferWriter<byte> body)
    {
        Assert.Equal(reply.BodyBytes, body.WrittenCount);
        reply.Dispose();
        return RangeResponse.Parser.ParseFrom(body.WrittenSpan);
    }
}
