using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests;

/// <summary>docs/formats/api.md#log-out, at a cluster of two.</summary>
public sealed class LogoutTests : IDisposable
{
    private const string Logout = "/console/logout", User = "/console/data/user";

    private readonly TempDirectory _folder = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly int[] _clients = [Ports.Next(), Ports.Next()], _peers = [Ports.Next(), Ports.Next()];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("simple")]
    [InlineData("jwt")]
    public async Task Token_OfASession_EndsAtEveryMember_AndTheUsersOtherTokensGoOn(string kind)
    {
        if (kind == "jwt")
            OsKind.Linux.Require("signed tokens");
        File.WriteAllText(_folder.Combine("secret"), new string('s', 32));
        string setting = kind == "jwt" ? $"jwt,sign-method=HS256,priv-key={_folder.Combine("secret")}" : kind;
        EtcdServer[] members = await Task.WhenAll(StartAsync(0, setting), StartAsync(1, setting));
        await using EtcdServer first = members[0], second = members[1];
        await CallAsync("auth/user/add", """{"name":"root","password":"pw"}""");
        await CallAsync("auth/user/grant", """{"user":"root","role":"root"}""");
        await CallAsync("auth/enable", "{}");
        string ending = await LogInAsync(isSession: true), otherTab = await LogInAsync(isSession: true);
        string application = await LogInAsync(isSession: false);
        await CatchUpAsync(1);

        Assert.Equal(HttpStatusCode.MethodNotAllowed, await SendAsync(1, HttpMethod.Get, Logout, ending));
        Assert.Equal(HttpStatusCode.BadRequest, await SendAsync(1, HttpMethod.Post, Logout, application));
        Assert.Equal(HttpStatusCode.NoContent, await SendAsync(1, HttpMethod.Post, Logout, ending));

        await CatchUpAsync(0);
        foreach (int member in (int[])[0, 1])
        {
            Assert.Equal(HttpStatusCode.Unauthorized, await SendAsync(member, HttpMethod.Get, User, ending));
            Assert.Equal(HttpStatusCode.Unauthorized, await SendAsync(member, HttpMethod.Post, "/v3/auth/user/list", ending));
            Assert.Equal(HttpStatusCode.OK, await SendAsync(member, HttpMethod.Get, User, otherTab));
            Assert.Equal(HttpStatusCode.OK, await SendAsync(member, HttpMethod.Get, User, application));
        }

        await second.DisposeAsync();
        await using EtcdServer restarted = await StartAsync(1, setting);
        Assert.Equal(HttpStatusCode.Unauthorized, await SendAsync(1, HttpMethod.Get, User, otherTab));
        await Wait.UntilAsync(
            async () => await SendAsync(1, HttpMethod.Post, Logout, otherTab) == HttpStatusCode.NoContent, "the log-out fails");
        await CatchUpAsync(0);
        Assert.Equal(HttpStatusCode.Unauthorized, await SendAsync(0, HttpMethod.Get, User, otherTab));

        ulong committed = await CommittedIndexAsync();
        foreach (string unproved in Enumerable.Repeat<string[]>([ending, otherTab, "session-MadeUp.1"], 5).SelectMany(static all => all))
            Assert.Equal(HttpStatusCode.BadRequest, await SendAsync(0, HttpMethod.Post, Logout, unproved));
        // The leader may still be raising the cluster's version.
        Assert.InRange(await CommittedIndexAsync(), committed, committed + 2);

        await restarted.DisposeAsync();
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await SendAsync(0, HttpMethod.Post, Logout, ending));

        async Task<ulong> CommittedIndexAsync()
        {
            _http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", application);
            JsonNode status = await CallAsync("maintenance/status", "{}");
            _http.DefaultRequestHeaders.Clear();
            return ulong.Parse((string)status["raftIndex"]!, CultureInfo.InvariantCulture);
        }
    }

    private async Task CatchUpAsync(int member) =>
        Assert.Equal(HttpStatusCode.OK, await SendAsync(member, HttpMethod.Post, "/v3/auth/status", token: ""));

    private async Task<string> LogInAsync(bool isSession) =>
        (string)(await CallAsync("auth/authenticate", """{"name":"root","password":"pw"}""", isSession))["token"]!;

    private async Task<JsonNode> CallAsync(string path, string json, bool isSession = false)
    {
        using var body = new StringContent(json);
        body.Headers.Add("Grpc-Metadata-Etcd-Session", isSession ? "true" : "false");
        using HttpResponseMessage response = await _http.PostAsync($"http://127.0.0.1:{_clients[0]}/v3/{path}", body, Cancellation);
        return (await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>(Cancellation))!;
    }

    private async Task<HttpStatusCode> SendAsync(int member, HttpMethod method, string path, string token)
    {
        using var request = new HttpRequestMessage(method, $"http://127.0.0.1:{_clients[member]}{path}");
        request.Headers.TryAddWithoutValidation("Authorization", token);
        using HttpResponseMessage response = await _http.SendAsync(request, Cancellation);
        return response.StatusCode;
    }

    private Task<EtcdServer> StartAsync(int member, string tokens)
    {
        (string client, string peer) = ($"http://127.0.0.1:{_clients[member]}", $"http://127.0.0.1:{_peers[member]}");
        string[] arguments =
        [
            $"--name=m{member}", $"--data-dir={_folder.Combine($"m{member}")}", "--unsafe-no-fsync", "--bcrypt-cost=4",
            $"--listen-client-urls={client}", $"--advertise-client-urls={client}",
            $"--listen-peer-urls={peer}", $"--initial-advertise-peer-urls={peer}",
            $"--initial-cluster=m0=http://127.0.0.1:{_peers[0]},m1=http://127.0.0.1:{_peers[1]}", $"--auth-token={tokens}",
        ];
        ParsedCommandLine parsed = CommandLine.Parse(arguments, new Dictionary<string, string>(StringComparer.Ordinal));
        Assert.Null(parsed.Failure);
        return EtcdServer.StartAsync(parsed.Options, Logger.None, Cancellation);
    }
}
