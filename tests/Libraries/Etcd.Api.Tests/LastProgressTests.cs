using Etcd.Api.Tests.Support;
using Etcd.Protocol.Rpc;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests;

/// <summary>The progress notification that a stopping member sends unasked.</summary>
public sealed class LastProgressTests
{
    [Fact]
    public async Task Stop_OnlyAWatchThatCouldNotResume_IsNotified()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        await using var stream = await server.Client.OpenAsync<WatchResponse>(WatchPath);
        long quiet = await CreateAsync("quiet"), busy = await CreateAsync("busy");
        for (int i = 0; i < 3; i++)
            Assert.Equal(busy, (await PutAndReadAsync()).WatchId);
        await server.Client.CallAsync<CompactionResponse>(CompactPath, new CompactionRequest { Revision = 4 });
        await CreateAsync("recent");

        await server.Api.EndWaitingRequestsAsync();
        WatchResponse progress = (await stream.ReadAsync(CancellationToken.None))!;
        Assert.Equal((quiet, 4, 0), (progress.WatchId, progress.Header.Revision, progress.Events.Count));
        Assert.Single((await PutAndReadAsync()).Events);

        async Task<long> CreateAsync(string key)
        {
            await stream.WriteAsync(new WatchRequest { CreateRequest = new() { Key = Bytes(key) } }, CancellationToken.None);
            return (await stream.ReadAsync(CancellationToken.None))!.WatchId;
        }

        async Task<WatchResponse> PutAndReadAsync()
        {
            await server.Client.CallAsync<PutResponse>(PutPath, Put("busy"));
            return (await stream.ReadAsync(CancellationToken.None))!;
        }
    }

    [Theory]
    [InlineData("cli grpc-go/1.71.1", "false", "result")]
    [InlineData("lua-resty-http/0.17", "false", "error")]
    [InlineData("lua-resty-http/0.17", "true", "result")]
    public async Task Stop_OtherClients_AreNotifiedOnlyIfTheyExpectIt(string agent, string asks, string nextMessage)
    {
        await using ApiServer server = await ApiServer.StartAsync();
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v3/watch") { Headers = { { "User-Agent", agent } } };
        request.Content = new StringContent($$"""{"create_request": {"progress_notify": {{asks}}, "key": "YQ=="} }""");
        using HttpResponseMessage response = await server.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync());
        await lines.ReadLineAsync();
        for (int i = 0; i < 3; i++)
            await server.Client.CallAsync<PutResponse>(PutPath, Put("other"));
        await server.Client.CallAsync<CompactionResponse>(CompactPath, new CompactionRequest { Revision = 4 });

        await server.Api.EndWaitingRequestsAsync();

        Assert.StartsWith($"{{\"{nextMessage}\"", await lines.ReadLineAsync(), StringComparison.Ordinal);
    }
}
