using Etcd.Api.Tests.Support;
using Etcd.Foundation.Memory;
using Etcd.Grpc;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Locks;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Google.Protobuf;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests.Security;

/// <summary>Requests that are too large for the member's memory: only callers with the right to them are told so, however they encode
/// them.</summary>
public sealed class AdmissionOrderTests
{
    [Fact]
    public async Task LargeRequests_WithoutTheRight_RevealNoSize()
    {
        await using SecuredServer server = await SecuredServer.StartAsync(prepare: FillAsync, clients: Heaps.WithWork(5000));
        var delete = new DeleteRangeRequest { Key = Bytes("k"), RangeEnd = Bytes("l") };
        (string, IMessage)[] requests = [(RangePath, GetPrefix("k")), ("/etcdserverpb.KV/DeleteRange", delete), (TxnPath, Txn(Op(delete)))];
        foreach ((string path, IMessage request) in requests)
        {
            await server.Client.AssertRefusedAsync(EtcdError.UserEmpty, path, request);
            await server.Client.AssertRefusedAsync(EtcdError.PermissionDenied, path, request, server.Ann);
            Assert.Equal(StatusCode.ResourceExhausted, (await server.Client.StatusAsync(path, request, server.Root)).Code);
        }
    }

    [Theory]
    [InlineData("0a016b" + "12016c")] // key, range_end
    [InlineData("12016c" + "0a016b")] // range_end, key
    [InlineData("0a016b" + "2801" + "12016c")] // key, sort_order, range_end
    [InlineData("0a0161" + "0a016b" + "12016c")] // key twice
    [InlineData("0a016b" + "a00601" + "12016c")] // an unknown field in between
    [InlineData("0a016b" + "9200016c")] // the tag of range_end in two bytes
    public async Task Range_InAnyEncoding_IsMeasured(string hex)
    {
        await using ApiServer server = await ApiServer.StartAsync(clients: Heaps.WithWork(5000));
        await FillAsync(server.Client);
        Assert.Equal(EtcdError.AnswerTooLarge.Message, (await server.PostRawAsync(RangePath, Convert.FromHexString(hex))).Message);
    }

    [Fact]
    public async Task LargeLock_WithoutCredentials_ReservesNothing()
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        server.Server.Member.Memory.LeaveSessions(SessionKind.Bulk, 0);
        Task<GrpcStatus>[] calls = [.. Enumerable.Range(0, 20).Select(_ =>
            server.Client.StatusAsync("/v3lockpb.Lock/Lock", new LockRequest { Name = Bytes(new string('n', 2000)) }))];
        Assert.All(await Task.WhenAll(calls), static status => Assert.Equal(EtcdError.UserEmpty.Message, status.Message));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task LargeBody_WithoutCredentials_DoesNotWaitForMemory(bool isJson)
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        await server.Server.Member.Memory.LeaveLargeWorkAsync(0);
        string value = new('A', 200_000);
        using var json = new StringContent($$"""{"key":"aw==","value":"{{value}}"}""");
        string problem = isJson
            ? await (await server.Server.Http.PostAsync("/v3/kv/put", json)).Content.ReadAsStringAsync()
            : (await server.Client.StatusAsync(PutPath, Put("k", value))).Message;
        Assert.Contains(EtcdError.UserEmpty.Message, problem, StringComparison.Ordinal);
    }

    private static async Task FillAsync(ApiClient client)
    {
        foreach (int[] keys in Enumerable.Range(0, 500).Chunk(100))
            await client.CallAsync<TxnResponse>(TxnPath, Txn([.. keys.Select(static key => Op(Put($"k{key}")))]));
    }
}
