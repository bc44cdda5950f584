using Etcd.Api.Pipeline;
using Etcd.Api.Tests.Support;
using Etcd.Foundation.Threading;
using Etcd.Grpc.Client;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Google.Protobuf;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests;

/// <summary>Long reads stay out of the thread pool, on which heartbeats depend. So they wait while the scan threads are taken.</summary>
public sealed class ScanThreadTests
{
    private const int KeysPerTxn = 100;
    private const int Keys = 25 * KeysPerTxn;

    [Fact]
    public async Task Watch_OfALargeDeletion_WaitsForAScanThread()
    {
        await using ApiServer server = await ApiServer.StartAsync(
            configure: static options => options with { HeapBytes = Heaps.WithEvents(200_000), KeepsChecksums = false });
        foreach (int[] numbers in Enumerable.Range(0, Keys).Chunk(KeysPerTxn))
        {
            var puts = new TxnRequest { Success = { numbers.Select(static number => Op(Put($"k{number}"))) } };
            await server.Client.CallAsync<TxnResponse>(TxnPath, puts);
        }
        var deletion = new DeleteRangeRequest { Key = Bytes("k"), RangeEnd = Bytes("l") };
        long deletedAt = (await server.Client.CallAsync<DeleteRangeResponse>(DeletePath, deletion)).Header.Revision;
        var create = new WatchCreateRequest { Key = deletion.Key, RangeEnd = deletion.RangeEnd, PrevKv = true, StartRevision = deletedAt };
        await using IStreamCall<IMessage, WatchResponse> watch = await server.Client.OpenAsync<WatchResponse>(WatchPath);

        WatchResponse? events = await AssertWaitsForAScanThreadAsync(server, async () =>
        {
            await watch.WriteAsync(new WatchRequest { CreateRequest = create }, CancellationToken.None);
            await watch.ReadAsync(CancellationToken.None);
            return await watch.ReadAsync(CancellationToken.None);
        });

        Assert.Equal(Keys, events!.Events.Count);
    }

    [Fact]
    public async Task Hashes_WaitForAScanThread()
    {
        const string Maintenance = "/etcdserverpb.Maintenance/";
        await using ApiServer server = await ApiServer.StartAsync();
        await AssertWaitsForAScanThreadAsync(
            server, async () => await server.Client.CallAsync<HashResponse>(Maintenance + "Hash", new HashRequest()));
        await AssertWaitsForAScanThreadAsync(
            server, async () => await server.Client.CallAsync<HashKVResponse>(Maintenance + "HashKV", new HashKVRequest()));
    }

    private static async Task<T> AssertWaitsForAScanThreadAsync<T>(ApiServer server, Func<Task<T>> read)
    {
        var free = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        for (int i = 0; i < WorkerCount.ForThisMachine; i++)
            new ScanThreads(isShort: false, user: "", CancellationToken.None).OnCompleted(free.Task.Wait);
        Task<T> reading = read();
        try
        {
            await server.Client.CallAsync<PutResponse>(PutPath, Put("other")).WaitAsync(TimeSpan.FromMinutes(1));
            await Assert.ThrowsAsync<TimeoutException>(() => reading.WaitAsync(TimeSpan.FromMilliseconds(300)));
        }
        finally
        {
            free.SetResult();
        }
        return await reading;
    }
}
