using System.Net;
using Etcd.Foundation.Logging;
using Etcd.Proxy.Serving;
using Microsoft.AspNetCore.Http;

namespace Etcd.Proxy.Tests;

/// <summary>A web server on a port of its own, with one handler, and a client for it.</summary>
internal sealed class Web : IAsyncDisposable
{
    private readonly WebFront _front;

    private Web(WebFront front)
    {
        _front = front;
        Url = $"http://{front.EndPoints.Single()}";
        Client = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false }) { BaseAddress = new Uri(Url), Timeout = TimeSpan.FromSeconds(20) };
    }

    public string Url { get; }

    public HttpClient Client { get; }

    public static async Task<Web> StartAsync(RequestDelegate handleAsync)
    {
        var front = new WebFront(handleAsync, Logger.None);
        front.Listen(new IPEndPoint(IPAddress.Loopback, 0));
        await front.StartAsync(TestContext.Current.CancellationToken);
        return new Web(front);
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        using var atOnce = new CancellationTokenSource(TimeSpan.FromMilliseconds(100));
        await _front.StopAsync(atOnce.Token);
        await _front.DisposeAsync();
    }
}
