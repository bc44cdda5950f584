using System.Text;
using System.Text.Json.Nodes;
using Etcd.Api.Tests.Support;

namespace Etcd.Api.Tests;

/// <summary>The v3 API as JSON. Answers were compared with those of Debian's etcd.</summary>
public sealed class GatewayTests
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task Txn_AsJson_ReadsAndWritesLikeEtcds()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        Assert.StartsWith("""{"header":{"cluster_id":""", (await PostAsync(server, "kv/put", """{"key":"Zm9v","value":"YmFy+/8="}""")).Body, StringComparison.Ordinal);
        (int status, string body) = await PostAsync(server, "kv/txn", """
            {"compare":[{"target":"VERSION","result":"GREATER","key":"Zm9v","version":"0"}],
             "success":[{"request_put":{"key":"Zm9v","value":"YQ==","prevKv":true}},{"requestRange":{"key":"Zm9v","unknown":1}}]}
            """);
        Assert.Equal(200, status);
        var answer = JsonNode.Parse(body)!.AsObject();
        Assert.True(answer.Remove("header"));
        Assert.Equal(
            """{"succeeded":true,"responses":[{"response_put":{"header":{"revision":"3"},"prev_kv":{"key":"Zm9v","create_revision":"2","mod_revision":"2","version":"1","value":"YmFy+/8="}}},{"response_range":{"header":{"revision":"3"},"kvs":[{"key":"Zm9v","create_revision":"2","mod_revision":"3","version":"2","value":"YQ=="}],"count":"1"}}]}""",
            answer.ToJsonString(new() { Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping }));
    }

    [Theory]
    [InlineData("kv/range", "", 400, """{"error":"etcdserver: key is not provided","message":"etcdserver: key is not provided","code":3}""")]
    [InlineData("kv/range", """{"key":"!!"}""", 400, """{"error":"proto: (line 1:8): invalid value for bytes field key: \"!!\"","message":"proto: (line 1:8): invalid value for bytes field key: \"!!\"","code":3}""")]
    [InlineData("kv/range", """{"key":""", 400, null)]
    [InlineData("kv/range", "[1]", 400, null)]
    [InlineData("lease/revoke", """{"ID":7}""", 404, """{"error":"etcdserver: requested lease not found","message":"etcdserver: requested lease not found","code":5}""")]
    [InlineData("auth/enable", "{}", 400, """{"error":"etcdserver: root user does not exist","message":"etcdserver: root user does not exist","code":9}""")]
    [InlineData("kv/nothing", "{}", 404, """{"error":"Not Found","message":"Not Found","code":5}""")]
    [InlineData("lease/keepalive", "{", 400, null)]
    public async Task BadRequest_IsToldWhy(string path, string request, int status, string? body)
    {
        await using ApiServer server = await ApiServer.StartAsync();
        (int Status, string Body) answer = await PostAsync(server, path, request);
        Assert.Equal(status, answer.Status);
        if (body is not null)
            Assert.Equal(body, answer.Body);
        Assert.Contains("\"message\":\"", answer.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Renewal_WhileTheServerStops_IsServed()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        await PostAsync(server, "lease/grant", """{"ID":7,"TTL":60}""");
        await server.Api.EndWaitingRequestsAsync();
        Assert.Equal("60", (string?)JsonNode.Parse((await PostAsync(server, "lease/keepalive", """{"ID":7}""")).Body)!["result"]?["TTL"]);
    }

    /// <summary>The texts of etcd 3.5, which people search for.</summary>
    [Theory]
    [InlineData("key=foo", "invalid character 'k' looking for beginning of value")]
    [InlineData("""{"key":"Zm9v",}""", "invalid character '}' looking for beginning of object key string")]
    [InlineData("""{"key":"Zm9v" """, "unexpected EOF")]
    [InlineData("[\"a\"]", "proto: syntax error (line 1:1): unexpected token [")]
    [InlineData("null", "proto: syntax error (line 1:1): unexpected token null")]
    [InlineData("""{"lease":"abc"}""", "proto: (line 1:10): invalid value for int64 field lease: \"abc\"")]
    [InlineData("""{"lease":99999999999999999999}""", "proto: (line 1:10): invalid value for int64 field lease: 99999999999999999999")]
    [InlineData("""{"lease":{}}""", "proto: (line 1:10): invalid value for int64 field lease: {")]
    [InlineData("{\"value\":\"w6Q=\",\n \"key\":5}", "proto: (line 2:8): invalid value for bytes field key: 5")]
    [InlineData("""{"prev_kv":"yes"}""", "proto: (line 1:12): invalid value for bool field prevKv: \"yes\"")]
    public async Task BrokenRequest_IsRefusedInGosWords(string request, string message)
    {
        await using ApiServer server = await ApiServer.StartAsync();
        (int status, string body) = await PostAsync(server, "kv/put", request);
        Assert.Equal(400, status);
        Assert.Equal(message, JsonNode.Parse(body)!["message"]!.GetValue<string>());
    }

    /// <summary>Go's gateway takes base64 in all its forms and ignores names that an enum does not have.</summary>
    [Theory]
    [InlineData("""{"key":"Zm8","value":"Pz8-"}""")]
    [InlineData("""{"key":"Zm8=","value":"Pz8+"}""")]
    [InlineData("""{"key":"Zm8","value":"Pz8-","sort_order":"DESC"}""")]
    public async Task Request_SpelledAsGoAllows_IsRead(string request)
    {
        await using ApiServer server = await ApiServer.StartAsync();
        Assert.Equal(200, (await PostAsync(server, "kv/put", request)).Status);
        (int status, string body) = await PostAsync(server, "kv/range", request);
        Assert.Equal(200, status);
        Assert.Contains("""
            "key":"Zm8=","create_revision":"2","mod_revision":"2","version":"1","value":"Pz8+"
            """, body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("maintenance/status", "{}")]
    [InlineData("kv/range", "{}")]
    [InlineData("kv/nothing", "{}")]
    [InlineData("kv/range", "{")]
    [InlineData("kv/range", """{"key":"\ud800"}""")]
    public async Task SingleAnswer_HasALength(string path, string request)
    {
        await using ApiServer server = await ApiServer.StartAsync();
        using var content = new StringContent(request);
        using HttpResponseMessage response = await server.Http.PostAsync("/v3/" + path, content).WaitAsync(s_patience);
        Assert.Null(response.Headers.TransferEncodingChunked);
        Assert.NotEqual(0, response.Content.Headers.ContentLength);
        Assert.NotEqual(500, (int)response.StatusCode);
    }

    [Fact]
    public async Task KeepAlive_OfSeveralObjects_AnswersALineEach()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        await PostAsync(server, "lease/grant", """{"TTL":100,"ID":"77"}""");
        string[] lines = (await PostAsync(server, "lease/keepalive", """{"ID":"77"} {"ID":78}""")).Body.Split('\n');
        Assert.Equal(3, lines.Length);
        Assert.EndsWith(""","ID":"77","TTL":"100"}}""", lines[0], StringComparison.Ordinal);
        Assert.EndsWith(""","ID":"78"}}""", lines[1], StringComparison.Ordinal);
        Assert.Equal("", (await PostAsync(server, "lease/keepalive", "")).Body);
    }

    [Fact]
    public async Task Watch_StaysOpenAfterItsRequest_UntilTheServerStops()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v3/watch") { Content = new StringContent("""{"create_request":{"key":"Zm9v"}}""") };
        using HttpResponseMessage response = await server.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead).WaitAsync(s_patience);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync());
        Assert.EndsWith(""","created":true}}""", await lines.ReadLineAsync().WaitAsync(s_patience), StringComparison.Ordinal);
        await PostAsync(server, "kv/put", """{"key":"Zm9v","value":"YQ=="}""");
        Assert.EndsWith("""
            ,"events":[{"kv":{"key":"Zm9v","create_revision":"2","mod_revision":"2","version":"1","value":"YQ=="}}]}}
            """, await lines.ReadLineAsync().WaitAsync(s_patience), StringComparison.Ordinal);
        await server.Api.EndWaitingRequestsAsync();
        Assert.Contains("\"message\":\"etcdserver: server stopped\"", await lines.ReadToEndAsync().WaitAsync(s_patience), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Authorization_Header_IsTheToken()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        await PostAsync(server, "auth/user/add", """{"name":"root","password":"x"}""");
        await PostAsync(server, "auth/role/add", """{"name":"root"}""");
        await PostAsync(server, "auth/user/grant", """{"user":"root","role":"root"}""");
        await PostAsync(server, "auth/enable", "{}");
        Assert.Equal(400, (await PostAsync(server, "kv/range", """{"key":"YQ=="}""")).Status);
        Assert.Equal(401, (await PostAsync(server, "kv/range", """{"key":"YQ=="}""", "wrong")).Status);
        string token = (string)JsonNode.Parse((await PostAsync(server, "auth/authenticate", """{"name":"root","password":"x"}""")).Body)!["token"]!;
        Assert.Equal(200, (await PostAsync(server, "kv/range", """{"key":"YQ=="}""", token)).Status);
    }

    [Theory]
    [InlineData("kv/range", """{"key":"aw==","range_end":"bA=="}""", "kvs")]
    [InlineData("kv/deleterange", """{"key":"aw==","range_end":"bA==","prev_kv":true}""", "prev_kvs")]
    [InlineData("kv/txn", """{"success":[{"request_range":{"key":"aw==","range_end":"bA=="}}]}""", "kvs")]
    public async Task Answer_OfManyPieces_IsWhole(string path, string request, string list)
    {
        await using ApiServer server = await ApiServer.StartAsync();
        string[] values = [.. Enumerable.Range(0, 20).Select(static i => new string((char)('a' + i), 50_000))];
        foreach (string value in values)
            Assert.True((await server.Client.StatusAsync(Requests.PutPath, Requests.Put($"k{value[0]}", value))).IsOk);
        JsonNode answer = JsonNode.Parse((await PostAsync(server, path, request)).Body)!;
        JsonArray pairs = (answer["responses"]?[0]!["response_range"] ?? answer)[list]!.AsArray();
        Assert.Equal(values, pairs.Select(static pair => Encoding.UTF8.GetString(Convert.FromBase64String((string)pair!["value"]!))));
    }

    [Fact]
    public async Task Gateway_SwitchedOff_IsNotFound()
    {
        await using ApiServer server = await ApiServer.StartAsync(new ApiOptions { EnableGateway = false });
        Assert.Equal((404, "404 page not found\n"), await PostAsync(server, "kv/range", "{}"));
    }

    private static async Task<(int Status, string Body)> PostAsync(ApiServer server, string path, string json, string? token = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v3/" + path) { Content = new StringContent(json, Encoding.UTF8, "application/json") };
        if (token is not null)
            request.Headers.TryAddWithoutValidation("Authorization", token);
        using HttpResponseMessage response = await server.Http.SendAsync(request).WaitAsync(s_patience);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync().WaitAsync(s_patience));
    }
}
