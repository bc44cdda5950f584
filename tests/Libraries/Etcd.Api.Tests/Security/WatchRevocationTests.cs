using Etcd.Api.Tests.Support;
using Etcd.Grpc.Client;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests.Security;

/// <summary>What happens to running watches when the rights they rely on go away. etcd lets them run.</summary>
public sealed class WatchRevocationTests
{
    private const string Denied = "rpc error: code = PermissionDenied desc = etcdserver: permission denied";

    public static TheoryData<string> WaysToLoseTheRight => ["revoke-permission", "revoke-role", "delete-role", "delete-user", "narrow-permission"];

    [Theory]
    [MemberData(nameof(WaysToLoseTheRight))]
    public async Task RunningWatch_RightIsLost_IsCanceledAndShowsNothingFromThenOn(string way)
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        (IStreamCall<IMessage, WatchResponse> watch, WatchResponse created) = await server.WatchAsync("app/", "app0", server.Ann);
        await using IStreamCall<IMessage, WatchResponse> owned = watch;
        Assert.True(created is { Created: true, Canceled: false });
        await server.Client.CallAsync<PutResponse>(PutPath, Put("app/b", "before"), server.Root);
        WatchResponse seen = (await watch.ReadAsync(CancellationToken.None))!;
        Assert.Equal("before", Assert.Single(seen.Events).Kv.Value.ToStringUtf8());

        await LoseRightAsync(server, way);
        await server.Client.CallAsync<PutResponse>(PutPath, Put("app/b", "after"), server.Root);

        WatchResponse end = (await watch.ReadAsync(CancellationToken.None))!;
        Assert.Empty(end.Events);
        Assert.Equal((true, created.WatchId, Denied), (end.Canceled, end.WatchId, end.CancelReason));
    }

    [Fact]
    public async Task RestingWatch_RightIsLost_IsCanceledWithoutAnyWrite()
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        (IStreamCall<IMessage, WatchResponse> watch, _) = await server.WatchAsync("app/", "app0", server.Ann);
        await using IStreamCall<IMessage, WatchResponse> owned = watch;
        await LoseRightAsync(server, "revoke-permission");
        Assert.Equal(Denied, (await watch.ReadAsync(CancellationToken.None))!.CancelReason);
    }

    [Fact]
    public async Task ChangeOfAnotherRole_ChecksNoWatchAgain()
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        (IStreamCall<IMessage, WatchResponse> watch, _) = await server.WatchAsync("app/", "app0", server.Ann);
        await using IStreamCall<IMessage, WatchResponse> owned = watch;

        await server.ManageAsync("RoleAdd", new AuthRoleAddRequest { Name = "other" });
        await server.Client.CallAsync<PutResponse>(PutPath, Put("app/b", "after"), server.Root);

        Assert.Single((await watch.ReadAsync(CancellationToken.None))!.Events);
        Assert.Equal(0, server.Server.Member.Kv.Watches.ListedRanges);
    }

    [Fact]
    public async Task NewPassword_EndsWatchesOfOldTokens()
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        (IStreamCall<IMessage, WatchResponse> watch, _) = await server.WatchAsync("app/a", "", server.Ann);
        await using IStreamCall<IMessage, WatchResponse> owned = watch;
        await server.ManageAsync("UserChangePassword", new AuthUserChangePasswordRequest { Name = "ann", Password = "new" });
        Assert.Equal("rpc error: code = Unauthenticated desc = etcdserver: invalid auth token", (await watch.ReadAsync(CancellationToken.None))!.CancelReason);
    }

    [Fact]
    public async Task SamePassword_LeavesWatchesAndObserversAlone()
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        await server.Client.CallAsync<PutResponse>(PutPath, Put("app/1", "first"), server.Root);
        (IStreamCall<IMessage, WatchResponse> watch, _) = await server.WatchAsync("app/1", "", server.Ann);
        await using IStreamCall<IMessage, WatchResponse> owned = watch;
        await using IStreamCall<IMessage, Protocol.Elections.LeaderResponse> observe = await ObserveAsync(server);
        await ProclaimAsync("second"); // The observer's own watch has begun.

        await server.ManageAsync("UserChangePassword", new AuthUserChangePasswordRequest { Name = "ann", Password = "annpw" });

        await ProclaimAsync("third");

        async Task ProclaimAsync(string value)
        {
            await server.Client.CallAsync<PutResponse>(PutPath, Put("app/1", value), server.Root);
            Assert.Equal(value, Assert.Single((await watch.ReadAsync(CancellationToken.None))!.Events).Kv.Value.ToStringUtf8());
            Assert.Equal(value, (await observe.ReadAsync(CancellationToken.None))!.Kv.Value.ToStringUtf8());
        }
    }

    [Fact]
    public async Task OneStream_OnlyTheUncoveredWatch_IsCanceled()
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        (IStreamCall<IMessage, WatchResponse> watch, WatchResponse wide) = await server.WatchAsync("app/", "app0", server.Ann);
        await using IStreamCall<IMessage, WatchResponse> owned = watch;
        await watch.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Bytes("app/a") } }, CancellationToken.None);
        WatchResponse narrow = (await watch.ReadAsync(CancellationToken.None))!;

        await LoseRightAsync(server, "revoke-permission");
        WatchResponse end = (await watch.ReadAsync(CancellationToken.None))!;
        Assert.Equal((wide.WatchId, true), (end.WatchId, end.Canceled));

        await server.Client.CallAsync<PutResponse>(PutPath, Put("app/a", "still"), server.Root);
        WatchResponse next = (await watch.ReadAsync(CancellationToken.None))!;
        Assert.Equal((narrow.WatchId, "still"), (next.WatchId, next.Events[0].Kv.Value.ToStringUtf8()));
    }

    [Fact]
    public async Task CanceledId_CanBeUsedAgain_WhereTheRightRemains()
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        (IStreamCall<IMessage, WatchResponse> watch, WatchResponse wide) = await server.WatchAsync("app/", "app0", server.Ann);
        await using IStreamCall<IMessage, WatchResponse> owned = watch;
        await LoseRightAsync(server, "revoke-permission");
        Assert.True((await watch.ReadAsync(CancellationToken.None))!.Canceled);
        await watch.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Bytes("app/a"), WatchId = wide.WatchId } }, CancellationToken.None);
        Assert.True((await watch.ReadAsync(CancellationToken.None)) is { Created: true, Canceled: false });
        await server.Client.CallAsync<PutResponse>(PutPath, Put("app/a", "x"), server.Root);
        Assert.Single((await watch.ReadAsync(CancellationToken.None))!.Events);
    }

    [Fact]
    public async Task OtherChanges_LeaveWatchesAlone()
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        (IStreamCall<IMessage, WatchResponse> watch, _) = await server.WatchAsync("app/", "app0", server.Ann);
        await using IStreamCall<IMessage, WatchResponse> owned = watch;
        await server.ManageAsync("RoleAdd", new AuthRoleAddRequest { Name = "other" });
        await server.ManageAsync("UserAdd", new AuthUserAddRequest { Name = "bob", Password = "x" });
        await server.ManageAsync("AuthDisable", new AuthDisableRequest());
        await server.Client.CallAsync<PutResponse>(PutPath, Put("app/b", "seen"));
        Assert.Equal("seen", (await watch.ReadAsync(CancellationToken.None))!.Events[0].Kv.Value.ToStringUtf8());
    }

    [Fact]
    public async Task AuthIsSwitchedOn_WatchOfNobody_IsCanceled()
    {
        IStreamCall<IMessage, WatchResponse>? anonymous = null;
        await using SecuredServer server = await SecuredServer.StartAsync(prepare: async client =>
        {
            anonymous = await client.OpenAsync<WatchResponse>(WatchPath);
            await anonymous.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Bytes("app/a") } }, CancellationToken.None);
            Assert.True((await anonymous.ReadAsync(CancellationToken.None))!.Created);
        });
        await using IStreamCall<IMessage, WatchResponse> owned = anonymous!;
        Assert.Equal("rpc error: code = InvalidArgument desc = etcdserver: user name is empty", (await owned.ReadAsync(CancellationToken.None))!.CancelReason);
    }

    [Fact]
    public async Task ManyWritesAndOneRevocation_NothingFromBehindItIsSent()
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        (IStreamCall<IMessage, WatchResponse> watch, _) = await server.WatchAsync("app/", "app0", server.Ann);
        await using IStreamCall<IMessage, WatchResponse> owned = watch;
        Task writing = Task.Run(async () =>
        {
            for (int i = 0; i < 200; i++)
                await server.Client.StatusAsync(PutPath, Put("app/b"), server.Root); // One may be stamped with the revision before.
        });
        var wide = new AuthRoleRevokePermissionRequest { Role = "app", Key = Bytes("app/"), RangeEnd = Bytes("app0") };
        long revokedAt = (await server.Client.CallAsync<AuthRoleRevokePermissionResponse>(SecuredServer.Auth + "RoleRevokePermission", wide, server.Root)).Header.Revision;
        await writing;
        while (await watch.ReadAsync(CancellationToken.None) is { } response)
        {
            Assert.All(response.Events, happened => Assert.True(happened.Kv.ModRevision <= revokedAt, $"{happened.Kv.ModRevision} was written after {revokedAt}"));
            if (response.Canceled)
                return;
        }
        Assert.Fail("the watch was never canceled");
    }

    [Fact]
    public async Task Observe_RightIsLost_ShowsNoFurtherLeader()
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        await server.Client.CallAsync<PutResponse>(PutPath, Put("app/1", "first"), server.Root);
        await using IStreamCall<IMessage, Protocol.Elections.LeaderResponse> observe = await ObserveAsync(server);
        await LoseRightAsync(server, "revoke-permission");
        await server.Client.CallAsync<PutResponse>(PutPath, Put("app/1", "second"), server.Root);
        Etcd.Grpc.RpcException refusal = await Assert.ThrowsAsync<Etcd.Grpc.RpcException>(() => observe.ReadAsync(CancellationToken.None).AsTask());
        Assert.Equal("etcdserver: permission denied", refusal.Status.Message);
    }

    private static async Task<IStreamCall<IMessage, Protocol.Elections.LeaderResponse>> ObserveAsync(SecuredServer server)
    {
        IStreamCall<IMessage, Protocol.Elections.LeaderResponse> observe =
            await server.Client.OpenAsync<Protocol.Elections.LeaderResponse>("/v3electionpb.Election/Observe", server.Ann);
        await observe.WriteAsync(new Protocol.Elections.LeaderRequest { Name = Bytes("app") }, CancellationToken.None);
        await observe.CompleteWritesAsync();
        Assert.Equal("first", (await observe.ReadAsync(CancellationToken.None))!.Kv.Value.ToStringUtf8());
        return observe;
    }

    private static async Task LoseRightAsync(SecuredServer server, string way)
    {
        var wide = new AuthRoleRevokePermissionRequest { Role = "app", Key = Bytes("app/"), RangeEnd = Bytes("app0") };
        switch (way)
        {
            case "revoke-permission":
                await server.ManageAsync("RoleRevokePermission", wide);
                break;
            case "narrow-permission":
                await server.ManageAsync("RoleGrantPermission", new AuthRoleGrantPermissionRequest
                {
                    Name = "app",
                    Perm = new Permission { PermType = Permission.Types.Type.Write, Key = wide.Key, RangeEnd = wide.RangeEnd },
                });
                break;
            case "revoke-role":
                await server.ManageAsync("UserRevokeRole", new AuthUserRevokeRoleRequest { Name = "ann", Role = "app" });
                break;
            case "delete-role":
                await server.ManageAsync("RoleDelete", new AuthRoleDeleteRequest { Role = "app" });
                break;
            default:
                await server.ManageAsync("UserDelete", new AuthUserDeleteRequest { Name = "ann" });
                break;
        }
    }
}
