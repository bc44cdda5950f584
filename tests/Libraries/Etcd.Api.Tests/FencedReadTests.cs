using System.Net;
using Etcd.Api.Tests.Support;
using Etcd.Archive.Forks;
using Etcd.Grpc;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Google.Protobuf;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests;

/// <summary>A fenced cluster confirms nothing as current.</summary>
public sealed class FencedReadTests
{
    private const string Watch = "/etcdserverpb.Watch/Watch", Txn = "/etcdserverpb.KV/Txn";

    [Fact]
    public async Task Fence_LeavesOnlySerializableReadsAndSnapshots()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        await server.Client.CallAsync<PutResponse>(PutPath, Put("k"));
        RangeRequest current = Get("k"), serializable = new(current) { Serializable = true };

        await FenceAsync(server);

        await server.Client.AssertRefusedAsync(EtcdError.Fenced, RangePath, current);
        await server.Client.AssertRefusedAsync(EtcdError.Fenced, Txn, Reading(current));
        await server.Client.AssertRefusedAsync(EtcdError.Fenced, "/etcdserverpb.Lease/LeaseTimeToLive", new LeaseTimeToLiveRequest());
        await server.Client.AssertRefusedAsync(EtcdError.Fenced, "/etcdserverpb.Lease/LeaseLeases", new LeaseLeasesRequest());
        await server.Client.AssertRefusedAsync(EtcdError.Fenced, Watch, new WatchRequest());
        Assert.Equal(1, (await server.Client.CallAsync<RangeResponse>(RangePath, serializable)).Count);
        Assert.Equal(GrpcStatus.Ok, await server.Client.StatusAsync(Txn, Reading(serializable)));
        Assert.NotEmpty(await server.Client.ReadAllAsync<SnapshotResponse>("/etcdserverpb.Maintenance/Snapshot", new SnapshotRequest()));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await CodeOfAsync("/readyz"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await CodeOfAsync("/health"));
        Assert.Equal(HttpStatusCode.OK, await CodeOfAsync("/livez"));

        static TxnRequest Reading(RangeRequest range) => new() { Success = { new RequestOp { RequestRange = range } } };

        async Task<HttpStatusCode> CodeOfAsync(string path)
        {
            using HttpResponseMessage response = await server.Http.GetAsync(path, TestContext.Current.CancellationToken);
            return response.StatusCode;
        }
    }

    internal static async Task FenceAsync(ApiServer server)
    {
        var role = new AuthRoleAddRequest { Name = new FenceRoles(server.Member.ClusterId).Fenced("1") };
        await server.Member.ProposeAsync(RequestKind.AuthRoleAdd, role.ToByteArray(), Identity.None, CancellationToken.None);
    }
}
