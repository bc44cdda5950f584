using Etcd.Foundation.Memory;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Google.Protobuf;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests.Support;

/// <summary>A server with authentication on: user root, and user ann who may read <c>app/</c>, read and write <c>app/a</c> and only write
/// <c>drop</c>.</summary>
internal sealed class SecuredServer : IAsyncDisposable
{
    public const string Auth = "/etcdserverpb.Auth/";

    private SecuredServer(ApiServer server) => Server = server;

    public ApiServer Server { get; }

    public ApiClient Client => Server.Client;

    /// <summary>Metadata of a call by root.</summary>
    public (string Name, string Value) Root { get; private set; }

    /// <summary>Metadata of a call by ann.</summary>
    public (string Name, string Value) Ann { get; private set; }

    public static async Task<SecuredServer> StartAsync(
        Func<MemberOptions, MemberOptions>? configure = null, Func<ApiClient, Task>? prepare = null, Func<IMember, IMember>? through = null,
        ApiOptions? options = null, MemoryAccountant? clients = null)
    {
        var secured = new SecuredServer(await ApiServer.StartAsync(options, configure, through, clients));
        ApiClient client = secured.Client;
        await client.CallAsync<AuthUserAddResponse>(Auth + "UserAdd", new AuthUserAddRequest { Name = "root", Password = "rootpw" });
        await client.CallAsync<AuthUserGrantRoleResponse>(Auth + "UserGrantRole", new AuthUserGrantRoleRequest { User = "root", Role = "root" });
        await client.CallAsync<AuthUserAddResponse>(Auth + "UserAdd", new AuthUserAddRequest { Name = "ann", Password = "annpw" });
        await client.CallAsync<AuthRoleAddResponse>(Auth + "RoleAdd", new AuthRoleAddRequest { Name = "app" });
        await GrantAsync(client, Permission.Types.Type.Read, "app/", "app0");
        await GrantAsync(client, Permission.Types.Type.Readwrite, "app/a");
        await GrantAsync(client, Permission.Types.Type.Write, "drop");
        await client.CallAsync<AuthUserGrantRoleResponse>(Auth + "UserGrantRole", new AuthUserGrantRoleRequest { User = "ann", Role = "app" });
        if (prepare is not null)
            await prepare(client);
        await client.CallAsync<AuthEnableResponse>(Auth + "AuthEnable", new AuthEnableRequest());
        secured.Root = ("token", await secured.LoginAsync("root", "rootpw"));
        secured.Ann = ("token", await secured.LoginAsync("ann", "annpw"));
        return secured;
    }

    public async Task<string> LoginAsync(string name, string password) =>
        (await Client.CallAsync<AuthenticateResponse>(Auth + "Authenticate", new AuthenticateRequest { Name = name, Password = password })).Token;

    /// <summary>A call of the Auth service by root that must succeed.</summary>
    public async Task ManageAsync(string method, IMessage request) => Assert.Equal(GrpcStatus.Ok, await Client.StatusAsync(Auth + method, request, Root));

    /// <summary>Adds a user with a new role that has no permissions.</summary>
    /// <returns>Metadata of a call by that user.</returns>
    public async Task<(string Name, string Value)> AddUserAsync(string name, string role)
    {
        await ManageAsync("RoleAdd", new AuthRoleAddRequest { Name = role });
        await ManageAsync("UserAdd", new AuthUserAddRequest { Name = name, Password = "pw" });
        await ManageAsync("UserGrantRole", new AuthUserGrantRoleRequest { User = name, Role = role });
        return ("token", await LoginAsync(name, "pw"));
    }

    /// <summary>Opens a watch and returns it with its first answer.</summary>
    public async Task<(IStreamCall<IMessage, WatchResponse> Watch, WatchResponse Answer)> WatchAsync(string key, string rangeEnd, params (string Name, string Value)[] metadata)
    {
        IStreamCall<IMessage, WatchResponse> watch = await Client.OpenAsync<WatchResponse>(WatchPath, metadata);
        await watch.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Bytes(key), RangeEnd = Bytes(rangeEnd) } }, CancellationToken.None);
        return (watch, (await watch.ReadAsync(CancellationToken.None))!);
    }

    public ValueTask DisposeAsync() => Server.DisposeAsync();

    private static Task GrantAsync(ApiClient client, Permission.Types.Type type, string key, string rangeEnd = "") =>
        client.CallAsync<AuthRoleGrantPermissionResponse>(Auth + "RoleGrantPermission", new AuthRoleGrantPermissionRequest
        {
            Name = "app",
            Perm = new Permission { PermType = type, Key = Bytes(key), RangeEnd = Bytes(rangeEnd) },
        });
}
