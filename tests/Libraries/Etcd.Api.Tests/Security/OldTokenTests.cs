using Etcd.Api.Tests.Support;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Google.Protobuf;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests.Security;

public sealed class OldTokenTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    /// <summary>A change of somebody else leaves the token good for root's calls, because tools make several of those in a row.</summary>
    [Theory]
    [InlineData("UserChangePassword", "ann", false)]
    [InlineData("UserDelete", "ann", false)]
    [InlineData("UserChangePassword", "root", true)]
    public async Task RootsCall_WithASignedToken_NeedsThePasswordOfItsLogin(string change, string user, bool isServed)
    {
        await using SecuredServer server = await StartAsync();
        var grant = new AuthUserGrantRoleRequest { User = "ann", Role = "root" };
        await server.ManageAsync("UserGrantRole", grant);
        await server.ManageAsync(change, new AuthUserChangePasswordRequest { Name = user, Password = "other" });
        if (change == "UserDelete")
        {
            await server.ManageAsync("UserAdd", new AuthUserAddRequest { Name = "ann", Password = "annpw" });
            await server.ManageAsync("UserGrantRole", grant);
        }

        GrpcStatus status = await server.Client.StatusAsync(SecuredServer.Auth + "UserList", new AuthUserListRequest(), server.Ann);

        Assert.Equal(isServed ? GrpcStatus.Ok : EtcdError.AuthOldRevision, status);
        Assert.Equal(
            isServed ? EtcdError.MemberNotFound : EtcdError.InvalidAuthToken,
            await server.Server.Member.PeerAnswers.PromoteHereAsync(4711, server.Ann.Value, CancellationToken.None));
    }

    /// <summary>A signed token stays readable, so only its revision tells that it is from before the change.</summary>
    [Fact]
    public async Task Watch_WithASignedTokenForAFormerPassword_EndsWhenAuthenticationIsSwitchedOn()
    {
        await using SecuredServer server = await StartAsync();
        await server.ManageAsync("AuthDisable", new AuthDisableRequest());
        await server.ManageAsync("UserChangePassword", new AuthUserChangePasswordRequest { Name = "ann", Password = "other" });
        (IStreamCall<IMessage, WatchResponse> watch, _) = await server.WatchAsync("app/a", "", server.Ann);

        await server.ManageAsync("AuthEnable", new AuthEnableRequest());
        await server.Client.CallAsync<PutResponse>(PutPath, Put("app/a"), ("token", await server.LoginAsync("root", "rootpw")));

        WatchResponse next = (await watch.ReadAsync(TestContext.Current.CancellationToken))!;
        Assert.Equal((true, 0), (next.Canceled, next.Events.Count));
        Assert.Contains(EtcdError.AuthOldRevision.Message, next.CancelReason, StringComparison.Ordinal);
    }

    /// <summary>Each member of Go's 3.4 hashes a password with a salt of its own, as these two servers do.</summary>
    [Theory]
    [InlineData("root", true)]
    [InlineData("ann", false)]
    public async Task SignedToken_AtAMemberWithAnotherSalt_EndsOnlyWithItsOwnPassword(string changed, bool isServed)
    {
        await using SecuredServer issuer = await StartAsync(), other = await StartAsync();

        await other.ManageAsync("UserChangePassword", new AuthUserChangePasswordRequest { Name = changed, Password = "other" });

        Assert.Equal(
            isServed ? GrpcStatus.Ok : EtcdError.AuthOldRevision,
            await other.Client.StatusAsync(SecuredServer.Auth + "UserGet", new AuthUserGetRequest { Name = "ann" }, issuer.Ann));
    }

    private Task<SecuredServer> StartAsync()
    {
        File.WriteAllText(_folder.Combine("secret"), new string('s', 32));
        return SecuredServer.StartAsync(
            options => options with { AuthToken = $"jwt,priv-key={_folder.Combine("secret")},sign-method=HS256" });
    }
}
