using System.Buffers;
using Etcd.Protocol.Rpc;
using Etcd.Store.Apply;
using Etcd.Store.Mvcc;
using Google.Protobuf;

namespace Etcd.Store.Tests.Mvcc;

/// <summary>Transactions and deletions whose answers are larger than what is copied.</summary>
public class TxnReplyTests
{
    private const int Keys = 40;
    private const int ValueBytes = 5000;

    private static readonly RangeRequest s_all = new() { Key = Text("k"), RangeEnd = Text("l") };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Txn_ManyLargeRanges_AnswersEachAsARangeWould(bool writes)
    {
        using var fixture = NewStore();
        RangeResponse expected = fixture.Range(s_all);
        var inner = new TxnRequest { Success = { Range(s_all), Range(new RangeRequest { Key = Text("k01") }) } };
        var request = new TxnRequest { Success = { Range(s_all), new RequestOp { RequestTxn = inner }, Range(s_all) } };
        if (writes)
            request.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = Text("other") } });
        ApplyResult result = writes ? fixture.Txn(request) : fixture.Store.ReadOnlyTxn(request.ToByteArray());
        Assert.True(result.Large!.BodyBytes > 3 * Keys * ValueBytes);
        TxnResponse response = TxnResponse.Parser.ParseFrom(result.TakeBody().Span);
        TxnResponse innerResponse = response.Responses[1].ResponseTxn;
        foreach (RangeResponse range in (RangeResponse[])[response.Responses[0].ResponseRange, innerResponse.Responses[0].ResponseRange, response.Responses[2].ResponseRange])
        {
            Assert.Equal(Keys, range.Count);
            Assert.Equal(expected.Kvs, range.Kvs);
        }
        Assert.Equal("k01", Assert.Single(innerResponse.Responses[1].ResponseRange.Kvs).Key.ToStringUtf8());
    }

    [Fact]
    public void Txn_ReadsWhatItWrote_BeforeAndAfterItsCommit()
    {
        using var fixture = NewStore();
        ByteString value = ByteString.CopyFrom(new byte[100_000]);
        fixture.Put(new PutRequest { Key = Text("k02"), Value = value });
        var request = new TxnRequest
        {
            Success =
            {
                new RequestOp { RequestPut = new PutRequest { Key = Text("k00"), Value = value } },
                Range(s_all),
                new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = Text("k02"), PrevKv = true } },
                new RequestOp { RequestPut = new PutRequest { Key = Text("k01"), PrevKv = true } },
            },
        };
        StoredReply reply = fixture.Txn(request).Large!;
        fixture.Backend.CommitNow();
        fixture.Compact(fixture.Store.CurrentRevision);
        fixture.FinishCompactions();
        fixture.Backend.CommitNow();
        reply.CatchUp();
        TxnResponse response = TxnResponse.Parser.ParseFrom((ApplyResult.Done(1) with { Large = reply }).TakeBody().Span);
        Assert.Equal(value, response.Responses[1].ResponseRange.Kvs[0].Value);
        Assert.Equal(Keys, response.Responses[1].ResponseRange.Kvs.Count);
        Assert.Equal(value, Assert.Single(response.Responses[2].ResponseDeleteRange.PrevKvs).Value);
        Assert.Equal(ValueBytes, response.Responses[3].ResponsePut.PrevKv.Value.Length);
    }

    [Fact]
    public void DeleteRange_OfMuchWithPreviousPairs_ReturnsThem()
    {
        using var fixture = NewStore();
        RangeResponse expected = fixture.Range(s_all);
        ApplyResult result = fixture.Delete(new DeleteRangeRequest { Key = s_all.Key, RangeEnd = s_all.RangeEnd, PrevKv = true });
        Assert.NotNull(result.Large);
        DeleteRangeResponse response = DeleteRangeResponse.Parser.ParseFrom(result.TakeBody().Span);
        Assert.Equal(Keys, response.Deleted);
        Assert.Equal(expected.Kvs, response.PrevKvs);
    }

    [Fact]
    public void Txn_AnswerAboveTwoGigabytes_IsMeasuredAndNotCopied()
    {
        using var fixture = NewStore(valueBytes: 300_000);
        var request = new TxnRequest { Success = { new RequestOp { RequestPut = new PutRequest { Key = Text("other") } } } };
        for (int i = 0; i < 200; i++)
            request.Success.Add(Range(s_all));
        long before = GC.GetAllocatedBytesForCurrentThread();
        using StoredReply reply = fixture.Apply(() => fixture.Store.Txn(request.ToByteArray())).Large!;
        Assert.InRange(reply.BodyBytes, 200L * Keys * 300_000, long.MaxValue);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 10_000_000);
    }

    [Fact]
    public void Pages_OfAnAbandonedAnswer_AreFreed()
    {
        using var fixture = NewStore();
        int idle = fixture.Backend.OpenReaders;
        StoredReply reply = fixture.Txn(new TxnRequest { Success = { Range(s_all), Range(s_all) } }).Large!;
        var output = new ArrayBufferWriter<byte>();
        Assert.True(reply.WriteNext(output, 1000));
        fixture.Put("other", "1");
        fixture.Backend.CommitNow();
        Assert.Equal(idle + 1, fixture.Backend.OpenReaders);
        reply.Dispose();
        Assert.Equal(idle, fixture.Backend.OpenReaders);
    }

    private static StoreFixture NewStore(int valueBytes = ValueBytes)
    {
        var fixture = new StoreFixture();
        for (int i = 0; i < Keys; i++)
        {
            fixture.Put($"k{i:d2}", new string((char)('a' + (i % 26)), valueBytes));
            if (i == Keys / 2)
                fixture.Backend.CommitNow();
        }
        return fixture;
    }

    private static RequestOp Range(RangeRequest request) => new() { RequestRange = request };

    private static ByteString Text(string text) => ByteString.CopyFromUtf8(text);
}
