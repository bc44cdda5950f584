using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Server.Proposals;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Server.Tests.Proposals;

/// <summary>The hand-made encoding must be what Google.Protobuf writes for the same message, byte for byte.</summary>
public sealed class RaftRequestTests
{
    public static TheoryData<ulong, string, ulong> Headers => new()
    {
        { 1, "", 0 },
        { 127, "", 0 },
        { 128, "root", 3 },
        { ulong.MaxValue, "ünïcode", ulong.MaxValue },
        { 1UL << 63, new string('u', 300), 1UL << 35 },
    };

    [Theory]
    [MemberData(nameof(Headers))]
    public void Encode_Put_EqualsProtobuf(ulong id, string user, ulong authRevision)
    {
        foreach (int valueBytes in new[] { 0, 1, 100, 127, 128, 16_383, 16_384, 100_000 })
        {
            var put = new PutRequest { Key = ByteString.CopyFromUtf8("key"), Value = ByteString.CopyFrom(new byte[valueBytes]), Lease = -1 };
            var expected = new InternalRaftRequest { Header = Header(id, user, authRevision), Put = put };
            Assert.Equal(expected.ToByteArray(), RaftRequest.Encode(RequestKind.Put, put.ToByteArray(), id, new Identity(user, authRevision)));
        }
    }

    /// <summary>Kinds above 100 follow the header, because fields ascend.</summary>
    [Theory]
    [MemberData(nameof(Headers))]
    public void Encode_AuthRequest_EqualsProtobuf(ulong id, string user, ulong authRevision)
    {
        var add = new AuthUserAddRequest { Name = "alice", Password = "x" };
        var expected = new InternalRaftRequest { Header = Header(id, user, authRevision), AuthUserAdd = add };
        Assert.Equal(expected.ToByteArray(), RaftRequest.Encode(RequestKind.AuthUserAdd, add.ToByteArray(), id, new Identity(user, authRevision)));
    }

    /// <summary>The golden bytes of version 1 of our fields in the header. Other programs see root and the whole envelope.</summary>
    [Fact]
    public void Encode_JudgedEnvelope_ShowsUsTheCallerAndItsTransaction()
    {
        var put = new RequestOp { RequestPut = new() { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFromUtf8("v") } };
        var txn = new TxnRequest { Success = { new RequestOp { RequestTxn = new() { Failure = { put } } } } };

        byte[] entry = RaftRequest.Encode(
            RequestKind.Txn, TxnEnvelope.Wrap(txn.ToByteArray()), 1, new Identity("ann", 7) { IsJudged = true }, isEnvelope: true);

        Assert.Equal(
            "3219" + "1210220E" + "120C220A1A0812060A016B120176" + "1A0512030A016B" + "A20613" + "08011204726F6F741807" + "CA3E03616E6E" + "D03E01",
            Convert.ToHexString(entry));
        RaftRequestFields fields = RaftRequestFields.Parse(entry);
        Assert.Equal(txn.ToByteArray(), entry[fields.Body]);
        Assert.Equal("root"u8, fields.AppliedAs);
        Assert.Equal("ann"u8, fields.UserName);
        Assert.Equal(txn, InternalRaftRequest.Parser.ParseFrom(entry).Txn.Success[0].RequestTxn);
    }

    [Fact]
    public void Kinds_Numbers_AreFieldsOfTheContract()
    {
        HashSet<int> fields = [.. InternalRaftRequest.Descriptor.Fields.InDeclarationOrder().Select(static f => f.FieldNumber)];
        Assert.All(Enum.GetValues<RequestKind>(), kind => Assert.Contains((int)kind, fields));
    }

    private static RequestHeader Header(ulong id, string user, ulong authRevision) => new() { ID = id, Username = user, AuthRevision = authRevision };
}
