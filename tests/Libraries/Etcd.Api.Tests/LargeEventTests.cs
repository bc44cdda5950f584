using System.Text.Json;
using Etcd.Api.Tests.Support;
using Etcd.Foundation.Memory;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Elections;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Google.Protobuf;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests;

/// <summary>Events on a member that has no memory for copies of them, with and without memory for large parts.</summary>
public sealed class LargeEventTests
{
    private static readonly string[] s_values = [.. Enumerable.Range(0, 5).Select(static i => new string((char)('a' + i), 70_000))];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Deletion_ShowsAllOldValues_InGrpcAndInJson(bool hasBacklogRoom)
    {
        await using ApiServer server = await StartAsync(hasBacklogRoom);
        for (int i = 0; i < s_values.Length; i++)
            await server.Client.CallAsync<PutResponse>(PutPath, Put($"k{i}", s_values[i]));
        long deletedAt = (await server.Client.CallAsync<DeleteRangeResponse>(DeletePath, new DeleteRangeRequest { Key = Bytes("k"), RangeEnd = Bytes("l") })).Header.Revision;
        var create = new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Bytes("k"), RangeEnd = Bytes("l"), PrevKv = true, StartRevision = deletedAt } };
        var ask = new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Bytes("other") } };

        await using IStreamCall<IMessage, WatchResponse> watch = await server.Client.OpenAsync<WatchResponse>(WatchPath);
        await watch.WriteAsync(create, CancellationToken.None);
        Assert.True((await watch.ReadAsync(CancellationToken.None))!.Created);
        Assert.Equal(s_values, (await watch.ReadAsync(CancellationToken.None))!.Events.Select(static change => change.PrevKv.Value.ToStringUtf8()));
        await watch.WriteAsync(ask, CancellationToken.None);
        Assert.True((await watch.ReadAsync(CancellationToken.None))!.Created);

        using var request = new HttpRequestMessage(HttpMethod.Post, "/v3/watch")
        {
            Content = JsonContent.Create(new { create_request = new { key = "aw==", range_end = "bA==", prev_kv = true, start_revision = deletedAt } }),
        };
        using HttpResponseMessage answer = await server.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var lines = new StreamReader(await answer.Content.ReadAsStreamAsync());
        await lines.ReadLineAsync();
        using JsonDocument line = JsonDocument.Parse((await lines.ReadLineAsync())!);
        Assert.Equal(
            s_values.Select(static value => Bytes(value).ToBase64()),
            line.RootElement.GetProperty("result").GetProperty("events").EnumerateArray().Select(static change => change.GetProperty("prev_kv").GetProperty("value").GetString()));
    }

    [Fact]
    public async Task Compaction_OfAnEventThatWaits_EndsTheStreamAsUnavailable_AlsoWhileItsRequestsWait()
    {
        // More than the client's windows let through.
        const int Kept = 20;
        await using ApiServer server = await StartAsync();
        for (int i = 0; i < Kept; i++)
            await server.Client.CallAsync<PutResponse>(PutPath, Put($"k{i}", new string('v', 1 << 20)));
        await server.Client.CallAsync<PutResponse>(PutPath, Put("k", s_values[0]));
        await using IStreamCall<IMessage, WatchResponse> watch = await server.Client.OpenAsync<WatchResponse>(WatchPath);
        await watch.WriteAsync(new WatchRequest { CreateRequest = new() { Key = Bytes("k"), RangeEnd = Bytes("l"), StartRevision = 1 } }, CancellationToken.None);
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await Wait.UntilAsync(() => server.Member.Kv.Watches is var hub && hub.TakenEvents + hub.QueuedEvents > Kept);
        for (int i = 0; i < 100; i++)
            await watch.WriteAsync(new WatchRequest { CreateRequest = new() { Key = Bytes("other") } }, CancellationToken.None);

        long revision = (await server.Client.CallAsync<PutResponse>(PutPath, Put("k"))).Header.Revision;
        await server.Client.CallAsync<CompactionResponse>(CompactPath, new CompactionRequest { Revision = revision, Physical = true });

        for (int i = 0; i <= Kept; i++)
            Assert.NotNull(await watch.ReadAsync(patience.Token));
        RpcException ended = await Assert.ThrowsAsync<RpcException>(async () => await watch.ReadAsync(patience.Token));
        Assert.Equal(EtcdError.EventsCompacted, ended.Status);
    }

    [Fact]
    public async Task Observer_SeesEachValue_AndTheNextLeader()
    {
        const string Election = "/v3electionpb.Election/";
        await using ApiServer server = await StartAsync();
        var campaign = new CampaignRequest { Name = Bytes("e"), Value = Bytes("first") };
        LeaderKey leader = (await server.Client.CallAsync<CampaignResponse>(Election + "Campaign", campaign)).Leader;
        await using IStreamCall<IMessage, LeaderResponse> observing = await server.Client.OpenAsync<LeaderResponse>(Election + "Observe");
        await observing.WriteAsync(new LeaderRequest { Name = campaign.Name }, CancellationToken.None);
        await observing.CompleteWritesAsync();
        await observing.ReadAsync(CancellationToken.None);

        foreach (string value in s_values)
            await server.Client.CallAsync<ProclaimResponse>(Election + "Proclaim", new ProclaimRequest { Leader = leader, Value = Bytes(value) });
        await server.Client.CallAsync<ResignResponse>(Election + "Resign", new ResignRequest { Leader = leader });
        await server.Client.CallAsync<CampaignResponse>(Election + "Campaign", campaign);

        foreach (string value in s_values)
        {
            LeaderResponse shown = (await observing.ReadAsync(CancellationToken.None))!;
            Assert.Equal((value, shown.Kv.ModRevision), (shown.Kv.Value.ToStringUtf8(), shown.Header.Revision));
        }
        Assert.Equal(campaign.Value, (await observing.ReadAsync(CancellationToken.None))!.Kv.Value);
    }

    private static Task<ApiServer> StartAsync(bool hasBacklogRoom = true) => ApiServer.StartAsync(
        // This heap is smaller than any real one, and the checksums of a few large values would fill it.
        configure: static options => options with { HeapBytes = Heaps.WithEvents(20_000), KeepsChecksums = false },
        clients: hasBacklogRoom ? new MemoryAccountant() : new MemoryAccountant().WithoutBacklogRoom());
}
