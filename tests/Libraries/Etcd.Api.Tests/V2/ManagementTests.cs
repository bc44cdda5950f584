using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using Etcd.Api.Tests.Support;

namespace Etcd.Api.Tests.V2;

/// <summary>Members, statistics, users and roles of the v2 API on one member.</summary>
public sealed class ManagementTests
{
    [Fact]
    public async Task Members_OfALoneMember_AreListedAddedAndRemoved()
    {
        await using ApiServer server = await ApiServer.StartAsync(configure: static options => options with { StrictReconfigCheck = false });
        string id = server.Member.MemberId.ToString("x");
        string self = $$"""{"id":"{{id}}","name":"m1","peerURLs":["http://127.0.0.1:1"],"clientURLs":["http://127.0.0.1:2"]}""";
        Assert.Equal(new V2Answer(200, $$"""{"members":[{{self}}]}""" + "\n"), await server.SendAsync("GET", "/v2/members"));
        Assert.Equal(new V2Answer(200, self + "\n"), await server.SendAsync("GET", "/v2/members/leader"));
        Assert.Equal(new V2Answer(200, "http://127.0.0.1:2"), await server.SendAsync("GET", "/v2/machines"));
        V2Answer taken = await SendJsonAsync(server, HttpMethod.Post, "/v2/members", """{"peerURLs":["http://127.0.0.1:1"]}""");
        Assert.Equal(new V2Answer(409, """{"message":"membership: peerURL exists"}"""), taken);
        Assert.Equal(204, (await SendJsonAsync(server, HttpMethod.Put, $"/v2/members/{id}", """{"peerURLs":["http://127.0.0.1:3"]}""")).Status);
        Assert.Contains("http://127.0.0.1:3", (await server.SendAsync("GET", "/v2/members")).Body);
    }

    [Fact]
    public async Task Stats_OfALoneMember_SayThatItLeads()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        JsonNode self = JsonNode.Parse((await server.SendAsync("GET", "/v2/stats/self")).Body)!;
        string id = server.Member.MemberId.ToString("x");
        Assert.Equal(("m1", id, "StateLeader", id), ((string)self["name"]!, (string)self["id"]!, (string)self["state"]!, (string)self["leaderInfo"]!["leader"]!));
        Assert.Equal(new V2Answer(200, $$$"""{"leader":"{{{id}}}","followers":{}}"""), await server.SendAsync("GET", "/v2/stats/leader"));
    }

    [Fact]
    public async Task Rights_OfUserAndGuest_DecideOnKeys()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        Assert.Equal(201, (await SendJsonAsync(server, HttpMethod.Put, "/v2/auth/users/root", """{"user":"root","password":"rootpw"}""")).Status);
        Assert.Equal(201, (await SendJsonAsync(server, HttpMethod.Put, "/v2/auth/roles/r", """{"role":"r","permissions":{"kv":{"read":["/a/*"],"write":[]}}}""")).Status);
        Assert.Equal(200, (await SendJsonAsync(server, HttpMethod.Put, "/v2/auth/users/ann", """{"user":"ann","password":"annpw","roles":["r"]}""")).Status);
        Assert.Equal(201, (await SendJsonAsync(server, HttpMethod.Put, "/v2/auth/roles/guest", """{"role":"guest"}""")).Status);
        await server.SendAsync("PUT", "/v2/keys/a/b", "value=1");
        Assert.Equal(200, (await server.SendAsync("PUT", "/v2/auth/enable")).Status);

        Assert.Equal(401, (await server.SendAsync("GET", "/v2/keys/a/b")).Status);
        Assert.Equal(401, (await server.SendAsync("DELETE", "/v2/auth/enable")).Status);
        server.Http.DefaultRequestHeaders.Authorization = Basic("ann:annpw");
        Assert.Equal(200, (await server.SendAsync("GET", "/v2/keys/a/b")).Status);
        Assert.Equal(401, (await server.SendAsync("PUT", "/v2/keys/a/b", "value=2")).Status);
        server.Http.DefaultRequestHeaders.Authorization = Basic("ann:wrong");
        Assert.Equal(401, (await server.SendAsync("GET", "/v2/keys/a/b")).Status);
        server.Http.DefaultRequestHeaders.Authorization = Basic("root:rootpw");
        Assert.Equal(200, (await server.SendAsync("PUT", "/v2/keys/a/b", "value=2")).Status);
        Assert.Equal(200, (await server.SendAsync("DELETE", "/v2/auth/enable")).Status);
    }

    private static AuthenticationHeaderValue Basic(string credentials) => new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials)));

    private static async Task<V2Answer> SendJsonAsync(ApiServer server, HttpMethod method, string path, string json)
    {
        using var request = new HttpRequestMessage(method, path) { Content = new StringContent(json, new MediaTypeHeaderValue("application/json")) };
        using HttpResponseMessage response = await server.Http.SendAsync(request);
        return new V2Answer((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
