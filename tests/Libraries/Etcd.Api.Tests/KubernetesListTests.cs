using Etcd.Api.Tests.Support;
using Etcd.Grpc;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests;

/// <summary>The RangeStream requests with which kube-apiserver 1.37 lists, and what its storage layer demands of the responses.</summary>
public sealed class KubernetesListTests(ServerFixture fixture) : IClassFixture<ServerFixture>
{
    private ApiClient Client => fixture.Server.Client;

    /// <summary>The first two messages of a stream end after 10 and 30 keys.</summary>
    [Theory]
    [InlineData(0, 0)]
    [InlineData(30, 0)]
    [InlineData(30, 10)]
    [InlineData(35, 11)]
    [InlineData(35, 500)]
    public async Task List_InPagesBesideWrites_IsOfOneRevision_FromWhichAWatchGoesOn(int objects, int limit)
    {
        string prefix = $"/registry/pods/{objects}-{limit}/";
        string[] keys = [.. Enumerable.Range(0, objects).Select(i => $"{prefix}{i:00}")];
        await Task.WhenAll(keys.Select(PutAsync));
        var request = new RangeRequest(GetPrefix(prefix)) { Limit = limit };
        List<string> listed = [];

        for (bool hasMore = true; hasMore;)
        {
            RangeResponse[] chunks = await ListAsync(request);
            RangeResponse last = chunks[^1];
            Assert.All(last.More ? chunks : chunks[..^1], static chunk => Assert.NotEmpty(chunk.Kvs));
            Assert.Equal(objects - listed.Count, last.Count); // It becomes remainingItemCount.
            listed.AddRange(chunks.SelectMany(static chunk => chunk.Kvs).Select(static pair => pair.Key.ToStringUtf8()));
            Assert.Equal(listed.Count < objects, last.More);
            request.Revision = request.Revision > 0 ? request.Revision : last.Header.Revision;
            (hasMore, request.Key) = (last.More, Bytes(listed.LastOrDefault() + "\0"));
            await PutAsync(prefix + "late");
        }

        Assert.Equal(keys, listed);
        await using var watch = await Client.OpenAsync<WatchResponse>(WatchPath);
        var create = new WatchCreateRequest { Key = Bytes(prefix), RangeEnd = request.RangeEnd, StartRevision = request.Revision + 1 };
        await watch.WriteAsync(new WatchRequest { CreateRequest = create }, CancellationToken.None);
        await watch.ReadAsync(CancellationToken.None);
        Protocol.Kv.KeyValue next = (await watch.ReadAsync(CancellationToken.None))!.Events[0].Kv;
        Assert.Equal((prefix + "late", 1), (next.Key.ToStringUtf8(), next.Version));
    }

    [Fact]
    public async Task List_AtACompactedOrFutureRevision_FailsWithTheErrorsThatKubernetesTranslates()
    {
        long revision = (await PutAsync("/registry/a")).Header.Revision;
        await Client.CallAsync<CompactionResponse>(CompactPath, new CompactionRequest { Revision = revision });

        Assert.Equal(EtcdError.Compacted, (await FailAtAsync(revision - 1)).Status);
        Assert.Equal(EtcdError.FutureRevision, (await FailAtAsync(revision + 1)).Status);

        Task<RpcException> FailAtAsync(long at) =>
            Assert.ThrowsAsync<RpcException>(() => ListAsync(new RangeRequest(GetPrefix("/registry/")) { Revision = at }));
    }

    private Task<PutResponse> PutAsync(string key) => Client.CallAsync<PutResponse>(PutPath, Put(key));

    private async Task<RangeResponse[]> ListAsync(RangeRequest request)
    {
        List<RangeStreamResponse> messages = await Client.ReadAllAsync<RangeStreamResponse>("/etcdserverpb.KV/RangeStream", request);
        return [.. messages.Select(static message => message.RangeResponse)];
    }
}
