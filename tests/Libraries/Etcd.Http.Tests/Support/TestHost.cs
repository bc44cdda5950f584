using System.Net;
using Etcd.Foundation.Logging;
using Microsoft.AspNetCore.Http;

namespace Etcd.Http.Tests.Support;

/// <summary>A server in this process, on a port the kernel chose.</summary>
internal sealed class TestHost(HttpHost host) : IAsyncDisposable
{
    public HttpHost Host => host;

    public IPEndPoint EndPoint => (IPEndPoint)host.EndPoints.First();

    /// <summary>HTTP/2 with prior knowledge, unless a request says otherwise.</summary>
    public HttpClient Client => field ??= new HttpClient
    {
        BaseAddress = new Uri($"http://{EndPoint}"),
        DefaultRequestVersion = HttpVersion.Version20,
        DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
    };

    /// <param name="http">Null answers with the path.</param>
    public static async Task<TestHost> StartAsync(RequestDelegate? http = null, HttpLimits? limits = null, IQuickHandler? quick = null, Logger? log = null)
    {
        var host = new HttpHost(limits ?? new HttpLimits(), sockets: null, log ?? Logger.None);
        host.Listen(new IPEndPoint(IPAddress.Loopback, 0), new HttpRole(http ?? (static context => context.Response.WriteAsync("http " + context.Request.Path))) { Quick = quick });
        await host.StartAsync(CancellationToken.None);
        return new TestHost(host);
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        using var atOnce = new CancellationTokenSource();
        await atOnce.CancelAsync();
        await host.StopAsync(atOnce.Token);
        await host.DisposeAsync();
    }
}
