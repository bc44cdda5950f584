using System.Collections.Concurrent;
using System.Net;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Proxy.DiscoveryServing;
using Microsoft.AspNetCore.Http;

namespace Etcd.Proxy.Tests;

/// <summary>What the service asks of its store and what it refuses itself; the suite Interop has it work with real members.</summary>
public sealed class DiscoveryServiceTests
{
    private const string Token = "0123456789abcdef0123456789abcdef";

    private readonly ConcurrentQueue<string> _asked = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task New_MakesATokenOfTheSize()
    {
        await WithServiceAsync(new DiscoveryOptions { Backing = [], Prefix = "https://disc.example/" }, async web =>
        {
            string url = await web.Client.GetStringAsync("/new?size=5", Cancellation);
            Assert.Matches("^https://disc\\.example/[0-9a-f]{32}$", url);
            Assert.Equal([$"PUT /v2/keys/_etcd/registry/{url[^32..]}/_config/size?prevExist=false value=5"], _asked);
        });
    }

    [Fact]
    public async Task New_WithATtl_MakesTheDirectoryExpire()
    {
        await WithServiceAsync(new DiscoveryOptions { Backing = [], TokenTtl = TimeSpan.FromHours(1) }, async web =>
        {
            string url = await web.Client.GetStringAsync("/new", Cancellation);
            Assert.StartsWith(web.Url + "/", url, StringComparison.Ordinal); // Without a prefix: as the caller came.
            Assert.Equal(
                [$"PUT /v2/keys/_etcd/registry/{url[^32..]}?dir=true&prevExist=false&ttl=3600 ", $"PUT /v2/keys/_etcd/registry/{url[^32..]}/_config/size?prevExist=false value=3"], _asked);
        });
    }

    [Fact]
    public async Task New_WithAForm_ReadsOnlyASmallOne()
    {
        await WithServiceAsync(new DiscoveryOptions { Backing = [] }, async web =>
        {
            using var large = new FormUrlEncodedContent([new("junk", new string('x', 100_000)), new("size", "5")]);
            using HttpResponseMessage refused = await web.Client.PostAsync("/new", large, Cancellation);
            Assert.Equal(HttpStatusCode.RequestEntityTooLarge, refused.StatusCode);
            Assert.Empty(_asked);

            using var small = new FormUrlEncodedContent([new("size", "5")]);
            using HttpResponseMessage made = await web.Client.PostAsync("/new", small, Cancellation);
            Assert.Equal(HttpStatusCode.OK, made.StatusCode);
            Assert.EndsWith("value=5", Assert.Single(_asked), StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData("GET", "/new?size=abc", 400, "strconv.Atoi: parsing \"abc\": invalid syntax\n")]
    [InlineData("GET", "/new?size=0", 400, "size=0: a cluster begins with one member or more\n")]
    [InlineData("GET", "/0123", 404, "404 page not found\n")]
    [InlineData("DELETE", "/" + Token, 405, "")]
    [InlineData("PUT", "/" + Token + "/_config/size", 405, "")]
    [InlineData("GET", "/" + Token + "/a/b", 404, "404 page not found\n")]
    public async Task Nonsense_IsRefusedWithoutAskingTheStore(string method, string path, int status, string body)
    {
        await WithServiceAsync(new DiscoveryOptions { Backing = [] }, async web =>
        {
            using HttpResponseMessage answer = await web.Client.SendAsync(new HttpRequestMessage(new HttpMethod(method), path), Cancellation);
            Assert.Equal((status, body), ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync(Cancellation)));
            Assert.Empty(_asked);
        });
    }

    [Theory]
    [InlineData("GET", "/" + Token + "?wait=true&recursive=true")]
    [InlineData("GET", "/" + Token + "/_config/size")]
    [InlineData("PUT", "/" + Token + "/abc?prevExist=false")]
    [InlineData("DELETE", "/" + Token + "/abc")]
    public async Task TokenPaths_GoToTheStoreAsTheyAre(string method, string path)
    {
        await WithServiceAsync(new DiscoveryOptions { Backing = [] }, async web =>
        {
            using HttpResponseMessage answer = await web.Client.SendAsync(new HttpRequestMessage(new HttpMethod(method), path), Cancellation);
            Assert.Equal("9", answer.Headers.GetValues("X-Etcd-Index").Single());
            Assert.Equal($"{method} /v2/keys/_etcd/registry{path} ", Assert.Single(_asked));
        });
    }

    [Fact]
    public async Task StoreThatIsDown_IsSaid()
    {
        using HttpMessageInvoker client = new UpstreamDialer(TimeSpan.FromSeconds(1), TimeSpan.Zero, TimeSpan.Zero, SecureAsync: null).Create();
        var service = new DiscoveryService(new DiscoveryOptions { Backing = [new Uri("http://127.0.0.1:1")] }, client, new MetricRegistry(), Logger.None);
        await using Web web = await Web.StartAsync(service.HandleAsync);
        foreach ((string path, HttpStatusCode status, string text) in new[]
        {
            ("/new", HttpStatusCode.BadRequest, "Unable to generate token\n"),
            ("/health", HttpStatusCode.BadRequest, "health failed to setupToken\n"),
            ("/" + Token, HttpStatusCode.InternalServerError, "\n"),
        })
        {
            using HttpResponseMessage answer = await web.Client.GetAsync(path, Cancellation);
            Assert.Equal((status, text), (answer.StatusCode, await answer.Content.ReadAsStringAsync(Cancellation)));
        }
    }

    private async Task WithServiceAsync(DiscoveryOptions options, Func<Web, Task> testAsync)
    {
        await using Web store = await Web.StartAsync(async context =>
        {
            using var reader = new StreamReader(context.Request.Body);
            _asked.Enqueue($"{context.Request.Method} {context.Request.Path}{context.Request.QueryString} {await reader.ReadToEndAsync()}");
            context.Response.Headers["X-Etcd-Index"] = "9";
            await context.Response.WriteAsync("{}");
        });
        using HttpMessageInvoker client = new UpstreamDialer(TimeSpan.FromSeconds(5), TimeSpan.Zero, TimeSpan.Zero, SecureAsync: null).Create();
        // The first of the two is down.
        options = options with { Backing = [new Uri("http://127.0.0.1:1"), new Uri(store.Url)] };
        await using Web web = await Web.StartAsync(new DiscoveryService(options, client, new MetricRegistry(), Logger.None).HandleAsync);
        await testAsync(web);
    }
}
