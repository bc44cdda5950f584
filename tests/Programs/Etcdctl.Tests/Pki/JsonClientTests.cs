using System.Net.WebSockets;
using System.Text;
using static Etcdctl.Tests.Pki.ManagedCluster;

namespace Etcdctl.Tests.Pki;

/// <summary>The JSON API with the files of <c>client add</c>.</summary>
[SystemTest]
public sealed class JsonClientTests : IDisposable
{
    private const string OwnKey = """{"key":"L2FwcC94"}""", OtherKey = """{"key":"eA=="}""", Elsewhere = "https://page.example";

    private readonly ManagedCluster _cluster = new("a");

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    private string Url => _cluster.ClientUrl("a");

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task JsonApi_Certificate_CountsOnlyForItsHolderInAManagedCluster()
    {
        await _cluster.StartAsync();
        await MustAsync(_cluster.Root("a"), "client", "add", "app", "--prefix=/app/", $"--out={_cluster.P("app")}");

        Assert.Equal(200, await StatusAsync("/v3/kv/put", OwnKey));
        await _cluster.UntilAsync("a.audit", "gateway");
        Assert.Matches("\"user\":\"app\"[^\n]*gateway", _cluster.Read("a.audit"));
        Assert.Equal(403, await StatusAsync("/v3/kv/range", OtherKey));
        Assert.Equal(403, await StatusAsync("/v3/auth/user/list", "{}"));
        Assert.Equal(401, await StatusAsync("/v3/kv/put", OwnKey, ("Authorization", "wrong.1")));
        Assert.Equal(200, await StatusAsync("/v3/kv/put", OwnKey, ("Origin", Url)));
        Assert.Equal(200, await StatusAsync("/console/data/user", body: null));
        Assert.Equal(403, await StatusAsync("/console/data/security", body: null));
        (string, string)[] others =
        [
            ("Origin", Elsewhere), ("Origin", "null"), ("Origin", "https://127.0.0.1"), ("Sec-Fetch-Site", "same-site"),
            ("X-Forwarded-For", "192.0.2.1"), ("Forwarded", "for=192.0.2.1"),
        ];
        foreach ((string Name, string) header in others)
        {
            Assert.Equal(403, await StatusAsync("/v3/kv/put", OwnKey, header));
            bool isOfProxy = header.Name.Contains("Forwarded", StringComparison.Ordinal);
            Assert.Equal(isOfProxy ? 401 : 403, await StatusAsync("/console/data/user", body: null, header));
        }
        Assert.Contains("\"kvs\"", await ReadOverSocketAsync(Url), StringComparison.Ordinal);
        await Assert.ThrowsAsync<WebSocketException>(() => ReadOverSocketAsync(Elsewhere));

        _cluster["a"].Stop();
        _cluster.Launch("a", isManaged: false);
        await MustAsync(_cluster.As("app", "a"), "get", "/app/x");
        Assert.Equal(400, await StatusAsync("/v3/kv/range", OwnKey));
        Assert.Equal(401, await StatusAsync("/console/data/user", body: null));
        await MustFailAsync(_cluster.Root("a"), "only a member with --ca-dir", "console");
    }

    private async Task<int> StatusAsync(string path, string? body, params (string Name, string Value)[] headers)
    {
        using HttpClient http = _cluster.Http("app/client");
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, Url + path);
        request.Content = body is null ? null : new StringContent(body);
        foreach ((string name, string value) in headers)
            request.Headers.TryAddWithoutValidation(name, value);
        using HttpResponseMessage response = await http.SendAsync(request, Cancelled);
        return (int)response.StatusCode;
    }

    private async Task<string> ReadOverSocketAsync(string origin)
    {
        using HttpClient http = _cluster.Http("app/client");
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Origin", origin);
        await socket.ConnectAsync(new Uri($"wss{Url["https".Length..]}/v3/kv/range"), http, Cancelled);
        await socket.SendAsync(Encoding.UTF8.GetBytes(OwnKey), WebSocketMessageType.Text, endOfMessage: true, Cancelled);
        byte[] buffer = new byte[4096];
        return Encoding.UTF8.GetString(buffer, 0, (await socket.ReceiveAsync(buffer, Cancelled)).Count);
    }
}
