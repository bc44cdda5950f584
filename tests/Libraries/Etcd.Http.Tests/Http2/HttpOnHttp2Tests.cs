using System.Net;
using System.Threading.Channels;
using Etcd.Http.Tests.Support;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Etcd.Http.Tests.Http2;

/// <summary>Ordinary requests over HTTP/2: handlers that were written for HTTP/1.1 must not notice.</summary>
public sealed class HttpOnHttp2Tests
{
    [Fact]
    public async Task Request_ArrivesAsOverHttp1()
    {
        await using TestHost server = await StartAsync(async context =>
        {
            using var body = new StreamReader(context.Request.Body);
            HttpRequest request = context.Request;
            string target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
            context.Response.StatusCode = 201;
            context.Response.Headers["X-Seen"] = new([request.Headers["X-Sent"], "2"]);
            await context.Response.WriteAsync($"{request.Method} {request.Path.Value} {request.QueryString} {target} {request.Host} {request.ContentType} {await body.ReadToEndAsync()}");
        });
        for (int i = 0; i < 3; i++)
        {
            using var request = new HttpRequestMessage(HttpMethod.Put, $"/a%20b/%E2%82%AC?q={i}") { Content = new StringContent($"body {i}") };
            request.Headers.Add("X-Sent", "1");
            using HttpResponseMessage response = await SendAsync(server, request);
            Assert.Equal(HttpStatusCode.Created, response.StatusCode);
            Assert.Equal(["1", "2"], response.Headers.GetValues("X-Seen"));
            Assert.NotNull(response.Headers.Date);
            Assert.Equal(
                $"PUT /a b/€ ?q={i} /a%20b/%E2%82%AC?q={i} {server.EndPoint} text/plain; charset=utf-8 body {i}", await response.Content.ReadAsStringAsync());
        }
    }

    [Fact]
    public async Task Request_WhoseBodyGrows_IsReadAsItComes()
    {
        await using TestHost server = await StartAsync(async context =>
        {
            byte[] buffer = new byte[100];
            for (int read; (read = await context.Request.Body.ReadAsync(buffer)) > 0;)
            {
                await context.Response.Body.WriteAsync(buffer.AsMemory(0, read));
                await context.Response.Body.FlushAsync();
            }
        });
        Channel<byte[]> outgoing = Channel.CreateUnbounded<byte[]>();
        outgoing.Writer.TryWrite([1]);
        using var request = new HttpRequestMessage(HttpMethod.Post, "/") { Content = new ChannelContent(outgoing.Reader) };
        using HttpResponseMessage response = await SendAsync(server, request);
        await using Stream body = await response.Content.ReadAsStreamAsync();
        byte[] one = new byte[1];
        for (byte i = 1; i < 5; i++)
        {
            await body.ReadExactlyAsync(one);
            Assert.Equal(i, one[0]);
            outgoing.Writer.TryWrite([(byte)(i + 1)]);
        }
        outgoing.Writer.Complete();
    }

    [Theory]
    [InlineData("x")]
    [InlineData("*")]
    [InlineData("/%00")]
    public async Task Path_ThatIsNone_IsABadRequest(string path)
    {
        await using TestHost server = await StartAsync(static context => context.Response.WriteAsync("served"));
        using RawHttp2 client = await RawHttp2.ConnectAsync(server.EndPoint);
        await client.SendAsync(RawHttp2.Headers, flags: 5, 1, RawHttp2.Hpack((":method", "GET"), (":scheme", "http"), (":path", path)));
        const byte BadRequest = 0x80 | 12; // In the table of known fields.
        Assert.Equal(BadRequest, (await client.ReceiveUntilAsync(RawHttp2.Headers))![0]);
    }

    [Fact]
    public async Task Head_HasNoBody()
    {
        await using TestHost server = await StartAsync(static context =>
        {
            context.Response.ContentLength = 5;
            return context.Response.WriteAsync("hello");
        });
        using HttpResponseMessage response = await SendAsync(server, new HttpRequestMessage(HttpMethod.Head, "/"));
        Assert.Equal(5, response.Content.Headers.ContentLength);
        Assert.Empty(await response.Content.ReadAsByteArrayAsync());
    }

    [Fact]
    public async Task ClientLeaves_RequestIsAborted()
    {
        var aborted = new TaskCompletionSource();
        await using TestHost server = await StartAsync(async context =>
        {
            await context.Response.Body.FlushAsync();
            await Task.Delay(Timeout.Infinite, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            aborted.SetResult();
        });
        (await SendAsync(server, new HttpRequestMessage(HttpMethod.Get, "/"))).Dispose();
        await aborted.Task;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task HandlerThrows_ClientIsTold(bool hasStarted)
    {
        await using TestHost server = await StartAsync(async context =>
        {
            context.Response.Headers["X-Half"] = "done";
            if (hasStarted)
                await context.Response.Body.FlushAsync();
            throw new InvalidOperationException("secret");
        });
        using HttpResponseMessage response = await SendAsync(server, new HttpRequestMessage(HttpMethod.Get, "/"));
        if (hasStarted)
        {
            await Assert.ThrowsAsync<HttpRequestException>(() => response.Content.ReadAsStringAsync());
            return;
        }
        Assert.Equal(HttpStatusCode.InternalServerError, response.StatusCode);
        Assert.False(response.Headers.Contains("X-Half"));
        Assert.Equal("", await response.Content.ReadAsStringAsync());
    }

    /// <summary>curl forgets an answer that comes in one piece with the reset that follows it.</summary>
    [Fact, SystemTest]
    public async Task AnswerBeforeTheRequestHasArrived_ReachesCurl()
    {
        await using TestHost server = await StartAsync(static context => context.Response.WriteAsync("too large"));
        using var folder = new TempDirectory();
        await File.WriteAllBytesAsync(folder.Combine("body"), new byte[20_000_000]);
        for (int i = 0; i < 10; i++)
        {
            ToolResult answer = await Task.Run(() => RealTool.Run(
                RealTool.Require("curl", "curl"), ["-sS", "--http2-prior-knowledge", "--data-binary", "@" + folder.Combine("body"), $"http://{server.EndPoint}/"]));
            Assert.Equal("too large", answer.Succeeded().Output);
        }
    }

    private static Task<TestHost> StartAsync(RequestDelegate http) => TestHost.StartAsync(http);

    private static Task<HttpResponseMessage> SendAsync(TestHost server, HttpRequestMessage request)
    {
        request.Version = HttpVersion.Version20;
        request.VersionPolicy = HttpVersionPolicy.RequestVersionExact;
        return server.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }
}
