using Etcd.Api.Tests.Support;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Store.Backend;
using Etcd.TestKit;
using Google.Protobuf;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests;

/// <summary>What clients and operators see of a quota that fills and empties.</summary>
public sealed class QuotaTests
{
    [Fact]
    public async Task Memory_FilledThenCompacted_RefusesAndGoesOn()
    {
        await using ApiServer server = await ApiServer.StartAsync(
            configure: static options => options with { HeapBytes = Heaps.WithState(1_000_000) }, clients: new());
        for (int i = 0; i < 60; i++)
            await server.Client.StatusAsync(PutPath, Put($"k{i}".PadRight(20_000)));
        await server.Client.AssertRefusedAsync(EtcdError.MemoryFull, PutPath, Put("k"));
        Assert.Contains("fill the memory", await server.Http.GetStringAsync("/readyz?verbose"), StringComparison.Ordinal);

        Assert.DoesNotContain("""memory_rejections_total{use="state"} 0""", await server.Http.GetStringAsync("/metrics"), StringComparison.Ordinal);
        for (int i = 0; i < 60; i++)
            await server.Client.CallAsync<TxnResponse>(TxnPath, Txn(Op(Delete($"k{i}".PadRight(20_000)))));
        await server.Client.CallAsync<CompactionResponse>("/etcdserverpb.KV/Compact", new CompactionRequest { Revision = server.Member.Kv.CurrentRevision });
        await Wait.UntilAsync(async () => (await server.Client.StatusAsync(PutPath, Put("k"))).IsOk);
    }

    [Fact]
    public async Task Quota_FilledThenCompacted_WarnsRefusesAndGoesOn()
    {
        await using ApiServer server = await ApiServer.StartAsync(configure: static options => options with { Backend = new BackendOptions { QuotaBackendBytes = 1 << 20 } });
        PutRequest put = Put("k");
        put.Value = ByteString.CopyFrom(new byte[16 * 1024]);
        // The space in use is known after a commit, which on a busy machine comes when everything is full.
        while (!server.Member.Backend.IsNearQuota)
            await server.Client.StatusAsync(PutPath, put);
        Assert.Contains("[!]the database uses ", await server.Http.GetStringAsync("/readyz?verbose"), StringComparison.Ordinal);
        Assert.Contains("\netcd_disk_backend_near_quota 1\n", await server.Http.GetStringAsync("/metrics"), StringComparison.Ordinal);

        while ((await server.Client.StatusAsync(PutPath, put)).IsOk)
        {
        }
        await server.Client.AssertRefusedAsync(EtcdError.NoSpace, PutPath, put);
        var compaction = new CompactionRequest { Revision = server.Member.Kv.CurrentRevision };
        await server.Client.CallAsync<CompactionResponse>("/etcdserverpb.KV/Compact", compaction);
        await Wait.UntilAsync(async () => (await server.Client.StatusAsync(PutPath, put)).IsOk);
        Assert.Empty(server.Member.Alarms.Get(AlarmType.None));
    }
}
