using System.Collections.Concurrent;
using System.Net.Http.Headers;
using Etcd.Api.Pipeline;
using Etcd.Api.Tests.Support;
using Etcd.Audit.Records;
using Etcd.Foundation.Memory;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests;

/// <summary>What all routes have in common, whatever their protocol.</summary>
public sealed class PipelineTests
{
    [Fact]
    public async Task Listener_IsToldOfServedAndRejectedCalls_WithTheirCallers()
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        var listener = new Listener();
        server.Server.Api.Recorder.Add(listener);
        HttpClient http = server.Server.Http;

        await server.Client.StatusAsync(PutPath, Put("app/a"), server.Ann);
        await listener.ExpectAsync("/etcdserverpb.KV/Put ann Token Ok");
        await server.Client.StatusAsync(PutPath, Put("secret"), server.Ann);
        await listener.ExpectAsync("/etcdserverpb.KV/Put ann Token PermissionDenied");
        await http.GetAsync("/v2/keys/a");
        await listener.ExpectAsync("/v2/keys   PermissionDenied");
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", server.Root.Value);
        await http.GetAsync("/v2/members");
        await listener.ExpectAsync("/v2/members root Token Ok");
        await http.PostAsync("/v3/maintenance/status", new StringContent("{}"));
        await listener.ExpectAsync("/etcdserverpb.Maintenance/Status root Token Ok");
    }

    [Fact]
    public async Task QuickV2Request_IsCounted()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        await server.Http.PutAsync("/v2/keys/a?value=1", null);
        await server.Http.GetAsync("/v2/keys/missing");
        string[] lines = (await server.Http.GetStringAsync("/metrics")).Split('\n');
        Assert.Contains("""etcd_server_http_requests_total{code="201",route="/v2/keys"} 1""", lines);
        Assert.Contains("""etcd_server_http_requests_total{code="404",route="/v2/keys"} 1""", lines);
    }

    [Fact]
    public async Task DeniedWrites_DoNotReachTheLog()
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        ulong before = server.Server.Member.CommittedIndex;
        await server.Client.AssertRefusedAsync(EtcdError.UserEmpty, PutPath, Put("k"));
        await server.Client.AssertRefusedAsync(EtcdError.PermissionDenied, PutPath, Put("k"), server.Ann);
        await server.Client.AssertRefusedAsync(
            EtcdError.PermissionDenied, "/etcdserverpb.Auth/RoleAdd", new AuthRoleAddRequest { Name = "r" }, server.Ann);
        Assert.Equal(before, server.Server.Member.CommittedIndex);
    }

    [Fact]
    public async Task AddedRoute_GetsItsCostReserved_UntilItEnds()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        MemoryAccountant memory = server.Member.Memory;
        long reserved = 0;
        server.Api.Http.Add([new HttpRoute("/toy", _ => Task.FromResult(reserved = memory.BytesOf(MemoryUse.Work)))
        {
            Right = Rights.Anybody,
            Cost = Costs.Whole(static _ => 50_000),
            Verb = Verbs.Debug,
        }]);
        (await server.Http.GetAsync("/toy")).EnsureSuccessStatusCode();
        Assert.Equal((50_000, 0), (reserved, memory.BytesOf(MemoryUse.Work)));
    }

    [Fact]
    public async Task Memory_OfCallsOfAnyKind_ComesBack()
    {
        MemoryAccountant memory;
        await using (ApiServer server = await ApiServer.StartAsync())
        {
            memory = server.Member.Memory;
            await using IStreamCall<Google.Protobuf.IMessage, WatchResponse> watch = await server.Client.OpenAsync<WatchResponse>(WatchPath);
            await watch.WriteAsync(new WatchRequest { CreateRequest = new() { Key = Bytes("w") } }, CancellationToken.None);
            await watch.ReadAsync(CancellationToken.None);
            foreach (int bytes in (int[])[8, 8000, 400_000])
            {
                string value = new('A', bytes);
                await server.Client.CallAsync<PutResponse>(PutPath, Put($"k{bytes}", value));
                await server.Client.CallAsync<RangeResponse>(RangePath, GetPrefix("k"));
                await server.Http.PostAsync("/v3/lock/lock", new StringContent($$"""{"name":"{{value}}"}"""));
                await server.Http.PostAsync("/v3/kv/range", new StringContent("""{"key":"AA==","range_end":"AA=="}"""));
                await server.Http.PutAsync("/v2/keys/a", new FormUrlEncodedContent([new("value", value)]));
                await server.Http.GetAsync("/v2/keys/a");
            }
            Assert.True(memory.BytesOf(MemoryUse.Sessions) > 0);
        }
        Assert.Equal(
            (0, 0, 0), (memory.BytesOf(MemoryUse.Sessions), memory.BytesOf(MemoryUse.Work), memory.BytesOf(MemoryUse.Backlog)));
    }

    private sealed class Listener : ICallListener
    {
        private readonly ConcurrentQueue<string> _records = new();

        public void Ended(Call call, GrpcStatus status) =>
            _records.Enqueue($"{call.Route} {call.Caller?.Name} {call.Caller?.Proof} {status.Code}");

        /// <summary>An HTTP response with a length can arrive before its call has ended.</summary>
        public async Task ExpectAsync(string record)
        {
            await Wait.UntilAsync(() => _records.Contains(record), record, () => string.Join('\n', _records));
        }
    }
}
