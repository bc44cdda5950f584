using System.Net;
using System.Net.Sockets;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.TestKit;
using Microsoft.AspNetCore.Http;

namespace Etcd.Proxy.Tests;

/// <summary>A proxy on loopback in front of made-up members.</summary>
public sealed class V2ProxyTests
{
    private static readonly UpstreamDialer s_dialer = new(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(5), TimeSpan.Zero, SecureAsync: null);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Request_ReachesTheMemberAsItWas_AndTheAnswerComesBack()
    {
        string seen = "";
        await using Web member = await Web.StartAsync(async context =>
        {
            using var reader = new StreamReader(context.Request.Body);
            IHeaderDictionary headers = context.Request.Headers;
            string target = context.Features.Get<Microsoft.AspNetCore.Http.Features.IHttpRequestFeature>()!.RawTarget;
            seen = $"{context.Request.Method} {target} {headers.Host} [{headers["X-Forwarded-For"]}] [{headers.KeepAlive}{headers["X-Hop"]}{headers.ProxyAuthorization}] {headers.ContentType} {await reader.ReadToEndAsync()}";
            context.Response.StatusCode = 201;
            context.Response.Headers["X-Etcd-Index"] = "7";
            context.Response.Headers.KeepAlive = "timeout=5";
            await context.Response.WriteAsync("{}");
        });
        await using RunningProxy proxy = await RunningProxy.StartAsync(new ProxyOptions(), s_dialer, member.Url);
        using var request = new HttpRequestMessage(HttpMethod.Put, "/v2/keys/a%2Fb/c%20d?ttl=5&prevExist=false");
        request.Headers.Host = "etcd.example";
        request.Headers.Connection.Add("x-hop");
        request.Headers.Add("X-Hop", "1");
        request.Headers.Add("Keep-Alive", "5");
        request.Headers.Add("Proxy-Authorization", "x");
        request.Headers.Add("X-Forwarded-For", "10.0.0.1");
        request.Content = new FormUrlEncodedContent([new("value", "bar")]);
        using HttpResponseMessage answer = await proxy.Web.Client.SendAsync(request, Cancellation);

        Assert.Equal("PUT /v2/keys/a%2Fb/c%20d?ttl=5&prevExist=false etcd.example [10.0.0.1, 127.0.0.1] [] application/x-www-form-urlencoded value=bar", seen);
        Assert.Equal(HttpStatusCode.Created, answer.StatusCode);
        Assert.Equal("7", answer.Headers.GetValues("X-Etcd-Index").Single());
        Assert.False(answer.Headers.Contains("Keep-Alive"));
        Assert.Equal("{}", await answer.Content.ReadAsStringAsync(Cancellation));
    }

    /// <summary>A watch: the head first, each event when it happens, and the member hears when the client leaves.</summary>
    [Fact]
    public async Task Stream_ComesPieceByPiece_AndEndsWithItsClient()
    {
        using var next = new SemaphoreSlim(0);
        var left = new TaskCompletionSource();
        await using Web member = await Web.StartAsync(async context =>
        {
            context.RequestAborted.Register(() => left.TrySetResult());
            await context.Response.StartAsync();
            await context.Response.Body.FlushAsync();
            for (int i = 0; ; i++)
            {
                await next.WaitAsync(context.RequestAborted);
                await context.Response.WriteAsync($"event {i}\n");
                await context.Response.Body.FlushAsync();
            }
        });
        await using RunningProxy proxy = await RunningProxy.StartAsync(new ProxyOptions(), s_dialer, member.Url);
        using (HttpResponseMessage answer = await proxy.Web.Client.GetAsync("/v2/keys/a?wait=true&stream=true", HttpCompletionOption.ResponseHeadersRead, Cancellation))
        {
            using var reader = new StreamReader(await answer.Content.ReadAsStreamAsync(Cancellation));
            for (int i = 0; i < 3; i++)
            {
                next.Release();
                Assert.Equal($"event {i}", await reader.ReadLineAsync(Cancellation).AsTask().WaitAsync(Wait.Limit, Cancellation));
            }
        }
        await left.Task.WaitAsync(Wait.Limit, Cancellation);
    }

    [Fact]
    public async Task DeadMember_IsPassedOverUntilItsTimeIsUp()
    {
        int asked = 0;
        await using Web member = await Web.StartAsync(context =>
        {
            Interlocked.Increment(ref asked);
            return context.Response.WriteAsync("alive");
        });
        string dead = $"http://127.0.0.1:{Ports.Next()}";
        await using RunningProxy proxy = await RunningProxy.StartAsync(new ProxyOptions { FailureWait = TimeSpan.FromHours(1) }, s_dialer, dead, member.Url);
        // Whichever comes first in the shuffled order: the caller notices nothing.
        for (int i = 0; i < 5; i++)
            Assert.Equal("alive", await proxy.Web.Client.GetStringAsync("/v2/keys/a", Cancellation));
        Assert.Equal(5, asked);
    }

    [Fact]
    public async Task NoMember_IsEtcdsAnswer()
    {
        await using RunningProxy lost = await RunningProxy.StartAsync(new ProxyOptions(), s_dialer);
        await AssertRefusedAsync(lost, HttpStatusCode.ServiceUnavailable, "httpproxy: zero endpoints currently available");
        await using RunningProxy alone = await RunningProxy.StartAsync(
            new ProxyOptions { FailureWait = TimeSpan.FromHours(1) }, s_dialer, $"http://127.0.0.1:{Ports.Next()}", $"http://127.0.0.1:{Ports.Next()}");
        await AssertRefusedAsync(alone, HttpStatusCode.BadGateway, "httpproxy: unable to get response from 2 endpoint(s)");
        await AssertRefusedAsync(alone, HttpStatusCode.ServiceUnavailable, "httpproxy: zero endpoints currently available");
        string metrics = await alone.Web.Client.GetStringAsync("/metrics", Cancellation);
        Assert.Contains("etcd_proxy_dropped_total{method=\"GET\",proxying_error=\"failed_sending_request\"} 2", metrics, StringComparison.Ordinal);
        Assert.Contains("etcd_proxy_requests_total{method=\"GET\"} 2", metrics, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("GET", 200)]
    [InlineData("HEAD", 501)]
    [InlineData("PUT", 501)]
    [InlineData("DELETE", 501)]
    public async Task ReadOnly_PassesGetAlone(string method, int status)
    {
        await using Web member = await Web.StartAsync(static context => context.Response.WriteAsync("x"));
        await using RunningProxy proxy = await RunningProxy.StartAsync(new ProxyOptions { IsReadOnly = true }, s_dialer, member.Url);
        using HttpResponseMessage answer = await proxy.Web.Client.SendAsync(new HttpRequestMessage(new HttpMethod(method), "/v2/keys/a"), Cancellation);
        Assert.Equal(status, (int)answer.StatusCode);
        Assert.Equal(status == 200 ? "x" : "", await answer.Content.ReadAsStringAsync(Cancellation));
    }

    [Fact]
    public async Task OwnConfiguration_ListsTheMembers()
    {
        await using RunningProxy proxy = await RunningProxy.StartAsync(new ProxyOptions(), s_dialer, "http://127.0.0.1:1/", "ftp://no");
        Assert.Equal("{\"endpoints\":[\"http://127.0.0.1:1\"]}\n", await proxy.Web.Client.GetStringAsync("/v2/config/local/proxy", Cancellation));
        using HttpResponseMessage refused = await proxy.Web.Client.PutAsync("/v2/config/local/proxy", content: null, Cancellation);
        Assert.Equal(HttpStatusCode.MethodNotAllowed, refused.StatusCode);
    }

    [Fact]
    public async Task Body_BeyondTheLimit_IsRefused()
    {
        await using RunningProxy proxy = await RunningProxy.StartAsync(new ProxyOptions(), s_dialer, "http://127.0.0.1:1");
        using var content = new ByteArrayContent(new byte[new ProxyOptions().MaxBodyBytes + 1]);
        using HttpResponseMessage answer = await proxy.Web.Client.PutAsync("/v2/keys/a", content, Cancellation);
        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, answer.StatusCode);
    }

    /// <summary>A member that accepts and says nothing, where the operator set a limit.</summary>
    [Fact]
    public async Task ReadTimeout_SilentMember_IsGivenUp()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        UpstreamDialer impatient = s_dialer with { ReadTimeout = TimeSpan.FromMilliseconds(50) };
        await using RunningProxy proxy = await RunningProxy.StartAsync(new ProxyOptions(), impatient, $"http://{silent.LocalEndpoint}");
        await AssertRefusedAsync(proxy, HttpStatusCode.BadGateway, "httpproxy: unable to get response from 1 endpoint(s)");
    }

    private static async Task AssertRefusedAsync(RunningProxy proxy, HttpStatusCode status, string message)
    {
        using HttpResponseMessage answer = await proxy.Web.Client.GetAsync("/v2/keys/a", Cancellation);
        Assert.Equal(status, answer.StatusCode);
        Assert.Equal($"{{\"message\":\"{message}\"}}", await answer.Content.ReadAsStringAsync(Cancellation));
        Assert.Equal("application/json", answer.Content.Headers.ContentType!.ToString());
    }

    private sealed class RunningProxy(V2Proxy proxy, HttpMessageInvoker upstream, Web web) : IAsyncDisposable
    {
        public Web Web => web;

        public static async Task<RunningProxy> StartAsync(ProxyOptions options, UpstreamDialer dialer, params string[] members)
        {
            HttpMessageInvoker upstream = dialer.Create();
            var proxy = new V2Proxy(options, upstream, _ => Task.FromResult<IReadOnlyList<string>>(members), new MetricRegistry(), TimeProvider.System, Logger.None);
            await proxy.StartAsync(Cancellation);
            return new RunningProxy(proxy, upstream, await Web.StartAsync(proxy.HandleAsync));
        }

        public async ValueTask DisposeAsync()
        {
            await web.DisposeAsync();
            await proxy.DisposeAsync();
            upstream.Dispose();
        }
    }
}
