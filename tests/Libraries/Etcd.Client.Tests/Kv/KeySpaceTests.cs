using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Client.Tests.Kv;

public sealed class KeySpaceTests
{
    private static readonly KeySpace s_keys = new("p/"u8.ToArray());

    [Theory]
    [InlineData("a", "", "p/a", "")]
    [InlineData("a", "c", "p/a", "p/c")]
    [InlineData("a", "\0", "p/a", "p0")]
    [InlineData("\0", "\0", "p/\0", "p0")]
    [InlineData("", "", "", "")]
    [InlineData("", "\0", "", "\0")]
    public void Enter_Ranges_StayInside(string key, string end, string innerKey, string innerEnd)
    {
        var request = new RangeRequest { Key = ByteString.CopyFromUtf8(key), RangeEnd = ByteString.CopyFromUtf8(end) };
        s_keys.Enter(request);
        Assert.Equal((innerKey, innerEnd), (request.Key.ToStringUtf8(), request.RangeEnd.ToStringUtf8()));
    }

    [Fact]
    public void Enter_PrefixOfHighestBytes_EndsWhereAllKeysEnd()
    {
        var request = new RangeRequest { Key = ByteString.CopyFromUtf8("a"), RangeEnd = ByteString.CopyFrom(0) };
        new KeySpace([0x61, 0xff]).Enter(request);
        Assert.Equal("b", request.RangeEnd.ToStringUtf8());
        request.RangeEnd = ByteString.CopyFrom(0);
        new KeySpace([0xff, 0xff]).Enter(request);
        Assert.Equal(ByteString.CopyFrom(0), request.RangeEnd);
    }

    [Fact]
    public void Txn_NestedAndCompared_GoesInAndComesOut()
    {
        ByteString key = ByteString.CopyFromUtf8("k");
        var inner = new TxnRequest { Success = { new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = key } } } };
        var request = new TxnRequest
        {
            Compare = { new Compare { Key = key } },
            Success = { new RequestOp { RequestPut = new PutRequest { Key = key } }, new RequestOp { RequestTxn = inner } },
            Failure = { new RequestOp { RequestRange = new RangeRequest { Key = key } } },
        };
        s_keys.Enter(request);
        ByteString expected = ByteString.CopyFromUtf8("p/k");
        Assert.All([request.Compare[0].Key, request.Success[0].RequestPut.Key, inner.Success[0].RequestDeleteRange.Key, request.Failure[0].RequestRange.Key], found => Assert.Equal(expected, found));

        var deleted = new TxnResponse { Responses = { new ResponseOp { ResponseDeleteRange = new DeleteRangeResponse { PrevKvs = { new KeyValue { Key = expected } } } } } };
        var response = new TxnResponse { Responses = { new ResponseOp { ResponsePut = new PutResponse { PrevKv = new KeyValue { Key = expected } } }, new ResponseOp { ResponseTxn = deleted } } };
        s_keys.Leave(response);
        Assert.Equal(key, response.Responses[0].ResponsePut.PrevKv.Key);
        Assert.Equal(key, deleted.Responses[0].ResponseDeleteRange.PrevKvs[0].Key);
    }

    [Fact]
    public void Outer_KeysOfOthers_AreNone()
    {
        Assert.Null(s_keys.Outer(ByteString.CopyFromUtf8("q/a")));
        Assert.Equal("a", s_keys.Outer(ByteString.CopyFromUtf8("p/a"))!.ToStringUtf8());
    }
}
