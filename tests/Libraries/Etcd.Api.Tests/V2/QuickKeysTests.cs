using Etcd.Api.Tests.Support;

namespace Etcd.Api.Tests.V2;

/// <summary>The short way of a request for a key against the long one.</summary>
public sealed class QuickKeysTests
{
    private static readonly (string Method, string Target, string? Form)[] s_requests =
    [
        ("PUT", "/v2/keys/a", "value=1"), ("PUT", "/v2/keys/a", "value=%E2%82%AC+%22&ttl="), ("GET", "/v2/keys/a", null), ("GET", "/v2/keys/a?quorum=true", null),
        ("PUT", "/v2/keys/a?prevValue=x", "value=2"), ("PUT", "/v2/keys/a?prevExist=false", "value=2"), ("PUT", "/v2/keys/a?noValueOnSuccess=true", "value=3"),
        ("POST", "/v2/keys/queue", "value=job"), ("PUT", "/v2/keys/dir?dir=true", ""), ("PUT", "/v2/keys/dir/b", "value=b"), ("PUT", "/v2/keys/dir/_hidden", "value=b"),
        ("GET", "/v2/keys", null), ("GET", "/v2/keys/?recursive=true&sorted=true", null), ("GET", "/v2/keys/dir/", null), ("GET", "/v2/keys/nothing", null),
        ("GET", "/v2/keys/a?recursive=maybe", null), ("GET", "/v2/keys/a?%zz", null), ("GET", "/v2/keysandmore", null), ("GET", "/v2/keys/a?wait=true&waitIndex=4", null),
        ("GET", "/v2/keys//a", null), ("GET", "/v2/keys/./a", null), ("GET", "/v2/keys/%61", null), ("DELETE", "/v2/keys/dir", null), ("DELETE", "/v2/keys/dir?recursive=true", null),
        ("DELETE", "/v2/keys/a?prevIndex=1", null), ("DELETE", "/v2/keys/a", null), ("DELETE", "/v2/keys/a", null), ("GET", "/v2/stats/store", null),
    ];

    [Fact]
    public async Task Answers_OfBothWays_AreTheSame()
    {
        await using ApiServer one = await ApiServer.StartAsync(), other = await ApiServer.StartAsync();
        foreach ((string method, string target, string? form) in s_requests)
            Assert.Equal(await AskAsync(one, method, target, form, theLongWay: true), await AskAsync(other, method, target, form, theLongWay: false));
    }

    [Fact]
    public async Task Authentication_SwitchedOnAndOff_IsHeeded()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        Assert.Equal(201, (await server.SendAsync("PUT", "/v2/keys/a", "value=1")).Status);
        using var account = new StringContent("""{"user":"root","password":"pw"}""");
        using HttpResponseMessage made = await server.Http.PutAsync("/v2/auth/users/root", account);
        Assert.Equal(201, (int)made.StatusCode);
        using HttpResponseMessage on = await server.Http.PutAsync("/v2/auth/enable", null);
        Assert.Equal(200, (int)on.StatusCode);
        using HttpResponseMessage noGuests = await ChangeAsync(server, HttpMethod.Delete, "/v2/auth/roles/guest");
        Assert.Equal(401, (await server.SendAsync("PUT", "/v2/keys/a", "value=2")).Status);
        using HttpResponseMessage off = await ChangeAsync(server, HttpMethod.Delete, "/v2/auth/enable");
        Assert.Equal(200, (int)off.StatusCode);
        Assert.Equal(200, (await server.SendAsync("PUT", "/v2/keys/a", "value=2")).Status);
    }

    private static Task<HttpResponseMessage> ChangeAsync(ApiServer server, HttpMethod method, string target)
    {
        var request = new HttpRequestMessage(method, target);
        request.Headers.Authorization = new("Basic", Convert.ToBase64String("root:pw"u8));
        return server.Http.SendAsync(request);
    }

    private static async Task<string> AskAsync(ApiServer server, string method, string target, string? form, bool theLongWay)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), new Uri(server.Http.BaseAddress + target[1..], new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }));
        if (form is not null)
            request.Content = new StringContent(form, new System.Net.Http.Headers.MediaTypeHeaderValue("application/x-www-form-urlencoded"));
        if (theLongWay)
            request.Headers.TE.Add(new("trailers")); // The short way is for requests that ask for nothing unusual.
        using HttpResponseMessage response = await server.Http.SendAsync(request);
        IEnumerable<string> headers = response.Headers.Concat(response.Content.Headers).Where(static header => header.Key is not ("Date" or "X-Raft-Index"))
            .Select(static header => $"{header.Key}: {string.Join(',', header.Value)}").Order(StringComparer.Ordinal);
        return $"{method} {target} {(int)response.StatusCode}\n{string.Join('\n', headers)}\n{await response.Content.ReadAsStringAsync()}";
    }
}
