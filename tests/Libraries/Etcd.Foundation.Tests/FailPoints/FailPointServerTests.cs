using System.Net;
using Etcd.Foundation.FailPoints.Control;
using Etcd.TestKit;

namespace Etcd.Foundation.Tests.FailPoints;

/// <summary>The control protocol that existing fault scripts speak.</summary>
public sealed class FailPointServerTests : IDisposable
{
    private readonly FailPointTable _table = new(["walBeforeSync", "beforeCommit"], new Random(1), static _ => { });
    private readonly FailPointServer _server;
    private readonly HttpClient _tester;

    public FailPointServerTests()
    {
        int port = Ports.Next();
        _server = FailPointServer.Start(_table, $"127.0.0.1:{port}");
        _tester = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
    }

    public void Dispose()
    {
        _tester.Dispose();
        _server.Dispose();
    }

    [Fact]
    public async Task Get_Root_ListsAllInOrder()
    {
        await ExpectAsync(HttpMethod.Put, "walBeforeSync", "sleep(1)", HttpStatusCode.NoContent, "");
        await ExpectAsync(HttpMethod.Get, "", null, HttpStatusCode.OK, "beforeCommit=\nwalBeforeSync=sleep(1)\n");
    }

    [Fact]
    public async Task Get_OneName_IsItsTermOrUnknown()
    {
        await ExpectAsync(HttpMethod.Get, "beforeCommit", null, HttpStatusCode.OK, "\n");
        await ExpectAsync(HttpMethod.Get, "nothing", null, HttpStatusCode.NotFound, "failed to GET: failpoint: failpoint does not exist\n");
    }

    [Fact]
    public async Task Put_Several_SetsAllOrNone()
    {
        await ExpectAsync(HttpMethod.Put, "failpoints", "beforeCommit=off;walBeforeSync=return(x)", HttpStatusCode.NoContent, "");
        Assert.Equal("x", _table.Reach("walBeforeSync"));
        await ExpectAsync(HttpMethod.Put, "failpoints", "beforeCommit=print;walBeforeSync=bad(", HttpStatusCode.BadRequest, "fail to set failpoint: failpoint: could not parse \"bad(\"\n");
        Assert.Equal("off", _table.Find("beforeCommit"));
    }

    [Fact]
    public async Task Delete_NotSet_IsRefused()
    {
        await ExpectAsync(HttpMethod.Put, "beforeCommit", "off", HttpStatusCode.NoContent, "");
        await ExpectAsync(HttpMethod.Delete, "beforeCommit", null, HttpStatusCode.NoContent, "");
        await ExpectAsync(HttpMethod.Delete, "beforeCommit", null, HttpStatusCode.BadRequest, "failed to delete failpoint failpoint: failpoint is disabled\n");
    }

    [Fact]
    public async Task Post_IsNotAllowed() => await ExpectAsync(HttpMethod.Post, "beforeCommit", "off", HttpStatusCode.MethodNotAllowed, "Method not allowed\n");

    private async Task ExpectAsync(HttpMethod method, string path, string? body, HttpStatusCode status, string answer)
    {
        using var request = new HttpRequestMessage(method, "/" + path) { Content = body is null ? null : new StringContent(body) };
        using HttpResponseMessage response = await _tester.SendAsync(request, TestContext.Current.CancellationToken);
        Assert.Equal((status, answer), (response.StatusCode, await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken)));
    }
}
