using System.Text.RegularExpressions;
using Etcd.Api.Tests.Support;

namespace Etcd.Api.Tests.V2;

/// <summary><c>/v2/keys</c> on one member. What real etcd answers to hundreds of requests is compared in the suite Interop.</summary>
public sealed partial class KeysTests
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task Key_PutReadAndDeleted_AnswersAsEtcdDoes()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        var created = new V2Answer(201, """{"action":"set","node":{"key":"/foo","value":"bar","modifiedIndex":4,"createdIndex":4}}""" + "\n") { EtcdIndex = "4" };
        Assert.Equal(created, await server.SendAsync("PUT", "/v2/keys/foo", "value=bar"));
        var read = new V2Answer(200, """{"action":"get","node":{"key":"/foo","value":"bar","modifiedIndex":4,"createdIndex":4}}""" + "\n") { EtcdIndex = "4" };
        Assert.Equal(read, await server.SendAsync("GET", "/v2/keys/foo"));
        Assert.Equal(read, await server.SendAsync("GET", "/v2/keys/foo?quorum=true"));
        V2Answer deleted = await server.SendAsync("DELETE", "/v2/keys/foo?prevValue=bar");
        Assert.StartsWith("""{"action":"compareAndDelete","node":{"key":"/foo","modifiedIndex":5,"createdIndex":4},"prevNode":""", deleted.Body);
        var missing = new V2Answer(404, """{"errorCode":100,"message":"Key not found","cause":"/foo","index":5}""" + "\n") { EtcdIndex = "5" };
        Assert.Equal(missing, await server.SendAsync("GET", "/v2/keys/foo"));
    }

    [Fact]
    public async Task Form_BesideAQuery_WinsOverIt()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        V2Answer answer = await server.SendAsync("PUT", "/v2/keys/a%2Fb%20c?value=query", "value=1%2B1+is+2&value=ignored");
        Assert.Contains("""{"key":"/a/b c","value":"1+1 is 2",""", answer.Body);
    }

    [Theory]
    [InlineData("PUT", "?ttl=x", 202, "invalid value for \\\"ttl\\\"")]
    [InlineData("PUT", "?ttl=10000000000", 202, "invalid value for \\\"ttl\\\"")] // etcd would keep the key for ever.
    [InlineData("PUT", "?prevExist=maybe", 209, "invalid value for prevExist")]
    [InlineData("PUT", "?wait=true", 209, "\\\"wait\\\" can only be used with GET requests")]
    [InlineData("PUT", "?prevValue=", 201, "\\\"prevValue\\\" cannot be empty")]
    [InlineData("PUT", "?refresh=true", 212, "No TTL value set")]
    [InlineData("GET", "?waitIndex=-1", 203, "invalid value for \\\"waitIndex\\\"")]
    [InlineData("GET", "?a;b", 210, "invalid semicolon separator in query")]
    public async Task Parameters_Bad_AreRefusedWithEtcdsWords(string method, string query, int code, string cause)
    {
        await using ApiServer server = await ApiServer.StartAsync();
        V2Answer answer = await server.SendAsync(method, "/v2/keys/foo" + query);
        Assert.Equal(400, answer.Status);
        Assert.Contains($"\"errorCode\":{code},", answer.Body);
        Assert.Contains($"\"cause\":\"{cause}\",\"index\":0}}", answer.Body);
    }

    [Fact]
    public async Task Form_OfMoreThanTenMegabytes_IsRefused()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        V2Answer answer = await server.SendAsync("PUT", "/v2/keys/foo", "value=" + new string('x', 10 * 1024 * 1024));
        Assert.Contains("\"cause\":\"http: POST too large\"", answer.Body);
        Assert.Equal(201, (await server.SendAsync("PUT", "/v2/keys/foo", "value=" + new string('x', 2 * 1024 * 1024))).Status);
    }

    [Fact]
    public async Task Key_WithTimeToLive_ExpiresAndWakesTheWatch()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        await server.SendAsync("PUT", "/v2/keys/dir/brief", "value=x&ttl=1");
        using StreamReader watch = await server.WatchAsync("/v2/keys/dir?wait=true&recursive=true");
        string happened = await watch.ReadToEndAsync().WaitAsync(s_patience);
        Assert.StartsWith("""{"action":"expire","node":{"key":"/dir/brief","modifiedIndex":5,"createdIndex":4},"prevNode":{"key":"/dir/brief","value":"x","expiration":""", happened);
        Assert.Equal(404, (await server.SendAsync("GET", "/v2/keys/dir/brief")).Status);
    }

    [Fact]
    public async Task Stream_OfChanges_GoesOnUntilTheServerStops()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        using StreamReader watch = await server.WatchAsync("/v2/keys/?wait=true&recursive=true&stream=true");
        for (int i = 4; i < 14; i++)
        {
            await server.SendAsync("PUT", "/v2/keys/a" + i, "value=x");
            string? line = await watch.ReadLineAsync().WaitAsync(s_patience);
            Assert.Equal(i.ToString(), ModifiedIndex().Match(line!).Groups["index"].Value);
        }
        await server.Api.EndWaitingRequestsAsync();
        Assert.Null(await watch.ReadLineAsync().WaitAsync(s_patience));
    }

    [Fact]
    public async Task Api_SwitchedOff_IsNotFound()
    {
        await using ApiServer server = await ApiServer.StartAsync(new ApiOptions { EnableV2 = false });
        Assert.Equal(new V2Answer(404, "404 page not found\n"), await server.SendAsync("GET", "/v2/keys"));
    }

    [Fact]
    public async Task Method_Unknown_IsToldWhichOnesThereAre()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        using var request = new HttpRequestMessage(HttpMethod.Patch, "/v2/keys/foo");
        using HttpResponseMessage response = await server.Http.SendAsync(request);
        Assert.Equal(405, (int)response.StatusCode);
        Assert.Equal(["HEAD", "GET", "PUT", "POST", "DELETE"], response.Content.Headers.Allow);
    }

    [GeneratedRegex("\"modifiedIndex\":(?<index>[0-9]+)")]
    private static partial Regex ModifiedIndex();
}
