using Etcd.Protocol.Rpc;
using Google.Protobuf;
using static Etcd.Protocol.Rpc.RangeRequest.Types;

namespace Etcd.Store.Tests.Mvcc;

public sealed class SortTests
{
    [Theory]
    [InlineData(SortTarget.Mod, SortOrder.Ascend)]
    [InlineData(SortTarget.Mod, SortOrder.Descend)]
    [InlineData(SortTarget.Create, SortOrder.Descend)]
    public void KeysOfOneTransaction_StayInTheOrderOfTheirKeys(SortTarget target, SortOrder order)
    {
        using var store = new StoreFixture();
        ByteString[] keys = [.. Enumerable.Range(1, 40).Select(static number => ByteString.CopyFrom((byte)number))];
        store.Txn(new TxnRequest { Success = { keys.Select(static key => new RequestOp { RequestPut = new() { Key = key } }) } });

        var request = new RangeRequest { Key = keys[0], RangeEnd = ByteString.CopyFrom(0), SortTarget = target, SortOrder = order };

        Assert.Equal(keys, store.Range(request).Kvs.Select(static pair => pair.Key));
    }
}
