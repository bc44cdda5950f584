using System.Net.Http.Headers;
using System.Text;
using Etcd.Api.Tests.Support;
using Etcd.Api.Tests.V2;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Auth;

namespace Etcd.Api.Tests.Security;

/// <summary>What v3's authentication means for the v2 API.</summary>
public sealed class V2AccessTests
{
    private const string Root = "root:rootpw", V2Root = "root:v2pw";
    private const string Peer = """{"peerURLs":["http://127.0.0.1:9"]}""", V2RootUser = """{"user":"root","password":"v2pw"}""";

    [Theory]
    [InlineData(null, 401)]
    [InlineData("ann:annpw", 401)]
    [InlineData("root:wrong", 401)]
    [InlineData("root:", 401)]
    [InlineData(Root, 201)]
    public async Task Keys_UnderV3Authentication_NeedRoot(string? login, int status)
    {
        await using SecuredServer secured = await SecuredServer.StartAsync();
        Assert.Equal(status, await SendAsync(secured.Server, "PUT", "/v2/keys/a", "value=1", login));
        Assert.Equal(status == 201 ? 200 : 401, await SendAsync(secured.Server, "GET", "/v2/keys/a", null, login));
    }

    [Fact]
    public async Task Keys_WithAToken_NeedRootsToken()
    {
        await using SecuredServer secured = await SecuredServer.StartAsync();
        (string, int)[] callers = [(secured.Root.Value, 200), ("Bearer " + secured.Root.Value, 200), (secured.Ann.Value, 401), ("x.1", 401)];
        foreach ((string token, int status) in callers)
        {
            secured.Server.Http.DefaultRequestHeaders.Clear();
            secured.Server.Http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", token);
            Assert.Equal(status, await SendAsync(secured.Server, "GET", "/v2/keys/"));
        }
    }

    [Fact]
    public async Task Keys_WithAHeaderNamedToken_IgnoreIt()
    {
        await using SecuredServer secured = await SecuredServer.StartAsync();
        secured.Server.Http.DefaultRequestHeaders.Add("token", secured.Root.Value);
        Assert.Equal(401, await SendAsync(secured.Server, "GET", "/v2/keys/"));

        secured.Server.Http.DefaultRequestHeaders.Clear();
        secured.Server.Http.DefaultRequestHeaders.Add("token", "meant for a proxy");
        Assert.Equal(200, await SendAsync(secured.Server, "GET", "/v2/keys/", null, Root));
    }

    [Fact]
    public async Task Keys_AfterRootLostItsRole_AreClosed()
    {
        await using SecuredServer secured = await SecuredServer.StartAsync();
        await secured.ManageAsync("UserGrantRole", new AuthUserGrantRoleRequest { User = "ann", Role = "root" });
        Assert.Equal(200, await SendAsync(secured.Server, "GET", "/v2/keys/", null, "ann:annpw"));
        await secured.ManageAsync("UserRevokeRole", new AuthUserRevokeRoleRequest { Name = "ann", Role = "root" });
        Assert.Equal(401, await SendAsync(secured.Server, "GET", "/v2/keys/", null, "ann:annpw"));
    }

    [Fact]
    public async Task ExplicitFlag_LeavesKeysOpen_ButNeitherMembersNorAccounts()
    {
        await using SecuredServer secured = await SecuredServer.StartAsync(options: new ApiOptions { IsV2Explicit = true });
        ApiServer server = secured.Server;
        Assert.Equal(201, await SendAsync(server, "PUT", "/v2/keys/a", "value=1"));
        Assert.Equal(200, await SendAsync(server, "GET", "/v2/members"));
        Assert.Equal(401, await SendAsync(server, "POST", "/v2/members", Peer));
        Assert.Equal(401, await SendAsync(server, "PUT", "/v2/auth/users/root", V2RootUser));
        Assert.Equal(401, await SendAsync(server, "PUT", "/v2/auth/enable"));
        Assert.Contains("\netcd_server_v2_keys_open 1\n", await server.Http.GetStringAsync("/metrics"), StringComparison.Ordinal);
        await secured.ManageAsync("AuthDisable", new AuthDisableRequest());
        Assert.Contains("\netcd_server_v2_keys_open 0\n", await server.Http.GetStringAsync("/metrics"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task V2Accounts_FromBeforeV3Authentication_ChangeMembersOnlyWithTheFlag(bool isExplicit)
    {
        await using ApiServer server = await ApiServer.StartAsync(new ApiOptions { IsV2Explicit = isExplicit });
        Assert.Equal(201, await SendAsync(server, "PUT", "/v2/auth/users/root", V2RootUser));
        Assert.Equal(200, await SendAsync(server, "PUT", "/v2/auth/enable"));
        await AddRootAsync(server);
        await EnableAsync(server.Member);
        Assert.Equal(201, await SendAsync(server, "PUT", "/v2/keys/a", "value=1", V2Root));
        Assert.Equal(isExplicit ? 200 : 401, await SendAsync(server, "GET", "/v2/keys/a")); // v2's guest role allows everything.
        Assert.Equal(isExplicit ? 404 : 401, await SendAsync(server, "DELETE", "/v2/members/1", null, V2Root));
        Assert.Equal(404, await SendAsync(server, "DELETE", "/v2/members/1", null, Root));
        Assert.Equal(200, await SendAsync(server, "DELETE", "/v2/auth/enable", null, Root));
    }

    [Fact]
    public async Task Watch_WhoseV2RoleIsDeleted_EndsWithoutLaterEvents()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        Assert.Equal(201, await SendAsync(server, "PUT", "/v2/auth/users/root", V2RootUser));
        Assert.Equal(200, await SendAsync(server, "PUT", "/v2/auth/enable"));
        using StreamReader watch = await server.WatchAsync("/v2/keys/a?wait=true&stream=true");
        Assert.Equal(201, await SendAsync(server, "PUT", "/v2/keys/a", "value=open", V2Root));
        Assert.Contains("open", await watch.ReadLineAsync(), StringComparison.Ordinal);
        Assert.Equal(200, await SendAsync(server, "DELETE", "/v2/auth/roles/guest", null, V2Root));
        Assert.Equal(200, await SendAsync(server, "PUT", "/v2/keys/a", "value=secret", V2Root));
        Assert.Null(await watch.ReadLineAsync());
    }

    [Fact]
    public async Task Watch_OpenedBeforeAuthentication_EndsWithoutLaterEvents()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        using StreamReader watch = await server.WatchAsync("/v2/keys/a?wait=true&stream=true");
        await AddRootAsync(server);
        await EnableAsync(server.Member);
        Assert.Equal(201, await SendAsync(server, "PUT", "/v2/keys/a", "value=secret", Root));
        Assert.Null(await watch.ReadLineAsync());
    }

    [Theory]
    [InlineData("PUT", "/v2/keys/a", "value=1")]
    [InlineData("PUT", "/v2/keys/not%20quick", "value=1")]
    [InlineData("GET", "/v2/keys/?quorum=true", null)]
    [InlineData("POST", "/v2/members", Peer)]
    [InlineData("DELETE", "/v2/members/1", null)]
    [InlineData("PUT", "/v2/auth/users/root", V2RootUser)]
    [InlineData("PUT", "/v2/auth/enable", null)]
    public async Task Change_AtAMemberThatLags_IsRejected(string method, string target, string? body)
    {
        await using ApiServer server = await StartLaggingAsync();
        Assert.Equal(401, await SendAsync(server, method, target, body));
    }

    [Fact]
    public async Task V3Compaction_AtAMemberThatLags_IsRejected()
    {
        await using ApiServer server = await StartLaggingAsync();
        await server.Client.AssertRefusedAsync(EtcdError.UserEmpty, "/etcdserverpb.KV/Compact", new CompactionRequest { Revision = 1 });
    }

    [Fact]
    public async Task V3MemberAdd_AtAMemberThatLags_IsRejected()
    {
        await using ApiServer server = await StartLaggingAsync();
        var add = new MemberAddRequest { PeerURLs = { "http://127.0.0.1:9" }, IsLearner = true };
        await server.Client.AssertRefusedAsync(EtcdError.UserEmpty, "/etcdserverpb.Cluster/MemberAdd", add);
    }

    [Theory]
    [InlineData("/v2/keys/")]
    [InlineData("/v2%2Fkeys/v2/")]
    public async Task Request_BeforeTheMemberIsReady_GetsNoResponse(string target)
    {
        await using ApiServer server = await ApiServer.StartAsync(
            through: static member => InterceptedMember.Wrap(member, "get_IsReady", static _ => false));
        await Assert.ThrowsAsync<HttpRequestException>(() => SendAsync(server, "GET", target));
    }

    /// <summary>A member that applies the entry which enables authentication only when it catches up.</summary>
    private static async Task<ApiServer> StartLaggingAsync()
    {
        bool hasRoot = false;
        ApiServer server = await ApiServer.StartAsync(through: member =>
            InterceptedMember.Wrap(member, nameof(IMember.ReadBarrierAsync), real => hasRoot ? new ValueTask(EnableAsync(real)) : default));
        await AddRootAsync(server);
        hasRoot = true;
        return server;
    }

    private static async Task AddRootAsync(ApiServer server)
    {
        Assert.True((await server.Client.StatusAsync(
            SecuredServer.Auth + "UserAdd", new AuthUserAddRequest { Name = "root", Password = "rootpw" })).IsOk);
        Assert.True((await server.Client.StatusAsync(
            SecuredServer.Auth + "UserGrantRole", new AuthUserGrantRoleRequest { User = "root", Role = "root" })).IsOk);
    }

    private static async Task EnableAsync(IMember member) =>
        Assert.Null((await member.ProposeAsync(RequestKind.AuthEnable, default, Identity.Server, CancellationToken.None)).Error);

    private static async Task<int> SendAsync(ApiServer server, string method, string target, string? body = null, string? login = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), target);
        if (body is not null)
        {
            string type = body.StartsWith('{') ? "application/json" : "application/x-www-form-urlencoded";
            request.Content = new StringContent(body, new MediaTypeHeaderValue(type));
        }
        if (login is not null)
            request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
        using HttpResponseMessage response = await server.Http.SendAsync(request);
        return (int)response.StatusCode;
    }
}
