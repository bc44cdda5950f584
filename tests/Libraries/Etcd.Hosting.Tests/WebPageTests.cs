using System.Net;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests;

/// <summary>Requests with the headers that browsers add, at a member without authentication.</summary>
public sealed class WebPageTests : IDisposable
{
    private const string OtherSite = "Origin: https://news.example|Sec-Fetch-Site: cross-site|Sec-Fetch-Mode: no-cors";
    private const string Rebound = "Host: news.example|Accept-Language: en";

    private readonly TempDirectory _folder = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly int _client = Ports.Next(), _grpc = Ports.Next(), _peer = Ports.Next();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("", OtherSite, 403)]
    [InlineData("", "Origin: https://news.example", 403)]
    [InlineData("", "Origin: null", 403)]
    [InlineData("", "Origin: http://127.0.0.1:1|Sec-Fetch-Site: same-site", 403)]
    [InlineData("", "Origin: https://news.example|Sec-Fetch-Site: cross-site|Sec-Fetch-Mode: navigate", 403)]
    [InlineData("", "Sec-Fetch-Site: cross-site|Sec-Fetch-Mode: no-cors", 403)]
    [InlineData("--cors=", OtherSite, 403)]
    [InlineData("--enable-v2", OtherSite, 403)]
    [InlineData("--cors=https://admin.example", OtherSite, 403)]
    [InlineData("--host-whitelist=*", OtherSite, 403)]
    [InlineData("--cors=https://news.example", OtherSite, 200)]
    [InlineData("--cors=*", OtherSite, 200)]
    [InlineData("", Rebound, 421)]
    [InlineData("", "Host: news.example|Origin: http://news.example", 421)]
    [InlineData("--cors=https://admin.example", Rebound, 421)]
    [InlineData("--host-whitelist=news.example,127.0.0.1", Rebound, 200)]
    [InlineData("--host-whitelist=*", Rebound, 200)]
    [InlineData("", "Host: Etcd.Example:80|Origin: http://etcd.example:80", 200)]
    [InlineData("", "Host: localhost|Origin: http://localhost", 200)]
    [InlineData("", "Host: [::1]:80|Accept-Language: en", 200)]
    [InlineData("", "Origin: https://proxy.example|Sec-Fetch-Site: same-origin", 200)]
    [InlineData("", "Sec-Fetch-Site: cross-site|Sec-Fetch-Mode: navigate", 200)]
    [InlineData("", "Host: service.example", 200)]
    [InlineData("", "Host: service.example|Accept-Language: *|Sec-Fetch-Mode: cors", 200)]
    public async Task Request_ReadsAndDeletes_OnlyIfItsPageIsAllowed(string flag, string headers, int status)
    {
        await using EtcdServer server = await StartAsync(flag);
        await SendAsync("PUT", _client, "/v2/keys/a?value=secret");
        await SendAsync("POST", _client, "/v3/kv/put", body: """{"key":"YQ==","value":"c2VjcmV0"}""");

        foreach (Version version in (Version[])[HttpVersion.Version11, HttpVersion.Version20])
            Assert.Equal(status, (await SendAsync("GET", _client, "/v2/keys/a", headers, version: version)).Status);
        Assert.Equal(status, (await SendAsync("POST", _client, "/v3/kv/deleterange", headers, """{"key":"YQ=="}""")).Status);

        string left = (await SendAsync("POST", _client, "/v3/kv/range", body: """{"key":"YQ=="}""")).Body;
        Assert.Equal(status != 200, left.Contains("c2VjcmV0", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", "", "*")]
    [InlineData("", "Accept-Language: en", null)]
    [InlineData("--cors=*", OtherSite, "*")]
    [InlineData("--cors=https://news.example", OtherSite, "https://news.example")]
    [InlineData("--cors=https://news.example", "", null)]
    public async Task Response_LetsOtherPagesReadIt_OnlyIfTheyAreAllowed(string flag, string headers, string? allowed)
    {
        await using EtcdServer server = await StartAsync(flag);
        Assert.Equal(allowed, (await SendAsync("GET", _client, "/v2/keys/", headers)).AllowedOrigin);
    }

    [Theory]
    [InlineData("", 200)]
    [InlineData(OtherSite, 403)]
    [InlineData(Rebound, 403)]
    public async Task PeerPort_RejectsEveryBrowser(string headers, int status)
    {
        await using EtcdServer server = await StartAsync("--cors=*");
        Assert.Equal(status, (await SendAsync("GET", _peer, "/members", headers)).Status);
    }

    private async Task<(int Status, string Body, string? AllowedOrigin)> SendAsync(
        string method, int port, string path, string headers = "", string? body = null, Version? version = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://127.0.0.1:{port}{path}")
        {
            Content = body is null ? null : new StringContent(body),
            Version = version ?? HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        foreach (string[] header in headers.Split('|', StringSplitOptions.RemoveEmptyEntries).Select(static line => line.Split(": ")))
            request.Headers.Add(header[0], header[1]);
        using HttpResponseMessage response = await _http.SendAsync(request, Cancellation);
        response.Headers.TryGetValues("Access-Control-Allow-Origin", out IEnumerable<string>? allowed);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync(Cancellation), allowed?.Single());
    }

    private Task<EtcdServer> StartAsync(string flag)
    {
        string[] arguments =
        [
            $"--data-dir={_folder.Combine("data")}", "--unsafe-no-fsync",
            $"--listen-client-urls=http://127.0.0.1:{_grpc}", $"--advertise-client-urls=http://etcd.example:{_grpc}",
            $"--listen-client-http-urls=http://127.0.0.1:{_client}",
            $"--listen-peer-urls=http://127.0.0.1:{_peer}", $"--initial-advertise-peer-urls=http://127.0.0.1:{_peer}",
            .. flag.Length > 0 ? [flag] : Array.Empty<string>(),
        ];
        ParsedCommandLine parsed = CommandLine.Parse(arguments, new Dictionary<string, string>(StringComparer.Ordinal));
        Assert.Null(parsed.Failure);
        return EtcdServer.StartAsync(parsed.Options, Logger.None, Cancellation);
    }
}
