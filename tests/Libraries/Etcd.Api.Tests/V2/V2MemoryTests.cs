using Etcd.Api.Tests.Support;
using Etcd.Protocol.Errors;
using Etcd.TestKit;

namespace Etcd.Api.Tests.V2;

/// <summary>The v2 store on a member with little memory.</summary>
public sealed class V2MemoryTests
{
    private static readonly string s_large = "value=" + new string('x', 100_000);

    [Fact]
    public async Task Values_MoreThanFit_AreRefusedUntilTheyHaveLeftTheHistory()
    {
        await using ApiServer server = await StartAsync();
        for (int i = 0; i < 38; i++)
            Assert.Equal(201, (await server.SendAsync("PUT", $"/v2/keys/large/{i}", s_large)).Status);
        await server.SendAsync("PUT", "/v2/keys/large/last", s_large);
        AssertRefused(await server.SendAsync("PUT", "/v2/keys/more", s_large));
        server.Member.Memory.Tick(); // As the member may at any moment.
        Assert.Equal(200, (await server.SendAsync("DELETE", "/v2/keys/large?recursive=true")).Status);

        AssertRefused(await server.SendAsync("PUT", "/v2/keys/same", s_large));
        await Parallel.ForAsync(0, 1001, new ParallelOptions { MaxDegreeOfParallelism = 20 }, async (_, _) => await server.SendAsync("PUT", "/v2/keys/same", "value=small"));
        Assert.Equal(200, (await server.SendAsync("PUT", "/v2/keys/same", s_large)).Status);
    }

    [Fact]
    public async Task Refreshes_OfALargeValue_TakeNoMemory()
    {
        await using ApiServer server = await StartAsync();
        await server.SendAsync("PUT", "/v2/keys/large?ttl=600", s_large);
        for (int i = 0; i < 50; i++)
            Assert.Equal(200, (await server.SendAsync("PUT", "/v2/keys/large", "ttl=600&refresh=true")).Status);
    }

    [Fact]
    public async Task Path_OfVeryManyDirectories_IsRefused()
    {
        await using ApiServer server = await StartAsync();
        AssertRefused(await server.SendAsync("PUT", "/v2/keys" + string.Concat(Enumerable.Repeat("/d", 2000)), "value=v"));
    }

    [Fact]
    public async Task Client_ThatDoesNotRead_LosesItsListWhenOthersWait()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        // More than the kernel holds for a client.
        for (int i = 0; i < 200; i++)
            await server.SendAsync("PUT", $"/v2/keys/large/{i}", s_large);
        await server.Member.Memory.LeaveLargeWorkAsync(100_000_000);
        using HttpResponseMessage stalled = await server.Http.GetAsync("/v2/keys/large", HttpCompletionOption.ResponseHeadersRead);

        Assert.Equal(200, (await server.Member.Memory.TickUntilAsync(server.SendAsync("GET", "/v2/keys/large"))).Status);
        await Assert.ThrowsAsync<HttpRequestException>(stalled.Content.ReadAsByteArrayAsync);
    }

    // Clients get memory of their own: beside a full state, this heap has room for a dozen connections.
    private static Task<ApiServer> StartAsync() =>
        ApiServer.StartAsync(configure: static options => options with { HeapBytes = Heaps.WithState(4_000_000) }, clients: new());

    private static void AssertRefused(V2Answer answer) => Assert.Contains(EtcdError.V2MemoryFull.Message, answer.Body, StringComparison.Ordinal);
}
