using System.Runtime.CompilerServices;
using Etcd.Api.Admission;
using Etcd.Foundation.Threading;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Http;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Server.Tokens;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Membership;
using Google.Protobuf;

namespace Etcd.Api.Services;

/// <summary>etcdserverpb.Auth (docs/formats/api.md#users-and-roles). All but logging in and the status go through the log, reads too, as in
/// etcd.</summary>
internal sealed class AuthService(IMember member, Callers callers, ResponseHeaders headers, ListLane lists)
{
    private const string Service = "etcdserverpb.Auth";

    /// <summary>A password can be changed on a full member, too, unless its hash is absurdly long.</summary>
    private const int UsualChangeBytes = 1024;

    // Few are in the log at once: changes that are ahead of them there can make each answer much larger than it was measured.
    private readonly MemoryLine _listings = new(maxBytes: 4, smallBytes: 0);

    // Weak, so that what was remembered goes with the connection.
    private readonly ConditionalWeakTable<ClientConnection, LoginMemory> _memories = [];

    public IEnumerable<ServerMethod> Methods =>
    [
        Replicated("AuthEnable", RequestKind.AuthEnable),
        Replicated("AuthDisable", RequestKind.AuthDisable),
        new(Service, "AuthStatus", MethodKind.Unary, StatusAsync),
        new(Service, "Authenticate", MethodKind.Unary, AuthenticateAsync),
        new(Service, "UserAdd", MethodKind.Unary, UserAddAsync),
        Listing("UserGet", RequestKind.AuthUserGet, static (call, view) => view.Users.GetValueOrDefault(call.Parse(AuthUserGetRequest.Parser).Name)?.CalculateSize() ?? 0),
        Listing("UserList", RequestKind.AuthUserList, static (_, view) => BytesOf(view.Users.Keys)),
        Replicated("UserDelete", RequestKind.AuthUserDelete),
        new(Service, "UserChangePassword", MethodKind.Unary, ChangePasswordAsync),
        Replicated("UserGrantRole", RequestKind.AuthUserGrantRole),
        Replicated("UserRevokeRole", RequestKind.AuthUserRevokeRole),
        Replicated("RoleAdd", RequestKind.AuthRoleAdd),
        Listing("RoleGet", RequestKind.AuthRoleGet, static (call, view) => view.Roles.GetValueOrDefault(call.Parse(AuthRoleGetRequest.Parser).Role)?.CalculateSize() ?? 0),
        Listing("RoleList", RequestKind.AuthRoleList, static (_, view) => BytesOf(view.Roles.Keys)),
        Replicated("RoleDelete", RequestKind.AuthRoleDelete),
        Replicated("RoleGrantPermission", RequestKind.AuthRoleGrantPermission),
        Replicated("RoleRevokePermission", RequestKind.AuthRoleRevokePermission),
    ];

    /// <summary>Etcd 3.4 does not know the field for a hash: it hashes where it applies.</summary>
    private bool ClusterKnowsHashes => member.Cluster.Current.Version is not { } version || version >= ClusterVersion.V35;

    private static long BytesOf(IEnumerable<string> names) => names.Sum(static name => 1L + CodedOutputStream.ComputeStringSize(name));

    private ServerMethod Replicated(string name, RequestKind kind) =>
        new(Service, name, MethodKind.Unary, call =>
        {
            AuthRequests.Check(kind, call.Message.Span);
            bool adds = kind is RequestKind.AuthUserGrantRole or RequestKind.AuthRoleAdd or RequestKind.AuthRoleGrantPermission;
            return adds && member.IsMemoryFull ? new ValueTask<GrpcStatus>(EtcdError.MemoryFull) : ProposeAsync(call, kind);
        });

    /// <param name="answerBytes">At present. The answer is in memory where it is applied, and again on its way out.</param>
    private ServerMethod Listing(string name, RequestKind kind, Func<ServerCall, AuthView, long> answerBytes) =>
        new(Service, name, MethodKind.Unary, async call =>
        {
            AuthRequests.Check(kind, call.Message.Span);
            await callers.RequireUserAsync(call);
            return await lists.AnswerWholeAsync(
                call, () => answerBytes(call, member.Auth.Current) * (1 + call.ResponseCopies), () => ListAsync(call, kind));
        });

    private async ValueTask<GrpcStatus> ListAsync(ServerCall call, RequestKind kind)
    {
        using MemoryTurn place = await _listings.TakeTurnAsync(1, call.CancellationToken);
        await call.Connection.WaitForBuffersAsync();
        return await ProposeAsync(call, kind);
    }

    private async ValueTask<GrpcStatus> ProposeAsync(ServerCall call, RequestKind kind) => headers.Reply(call, await callers.ProposeAsync(call, kind, call.Message));

    private ValueTask<GrpcStatus> StatusAsync(ServerCall call)
    {
        AuthView view = member.Auth.Current;
        call.WriteMessage(new AuthStatusResponse { Header = headers.Create(), Enabled = view.Enabled, AuthRevision = view.Revision });
        return ValueTask.FromResult(GrpcStatus.Ok);
    }

    private async ValueTask<GrpcStatus> AuthenticateAsync(ServerCall call)
    {
        AuthenticateRequest request = call.Parse(AuthenticateRequest.Parser);
        LoginMemory memory = _memories.GetOrCreateValue(call.Connection);
        string token = await member.AuthenticateAsync(request.Name, request.Password, memory, call.CancellationToken);
        call.WriteMessage(new AuthenticateResponse { Header = headers.Create(), Token = token });
        return GrpcStatus.Ok;
    }

    private async ValueTask<GrpcStatus> UserAddAsync(ServerCall call)
    {
        AuthUserAddRequest request = call.Parse(AuthUserAddRequest.Parser);
        if (request.Name.Length == 0)
            return EtcdError.UserEmpty;
        await callers.RequireAdminAsync(call);
        if (member.IsMemoryFull)
            return EtcdError.MemoryFull;
        if (request.Options is not { NoPassword: true } && ClusterKnowsHashes)
        {
            request.HashedPassword = await member.HashPasswordAsync(request.Password, call.CancellationToken);
            request.Password = "";
        }
        return headers.Reply(call, await callers.ProposeAsync(call, RequestKind.AuthUserAdd, request.ToByteArray()));
    }

    private async ValueTask<GrpcStatus> ChangePasswordAsync(ServerCall call)
    {
        AuthUserChangePasswordRequest request = call.Parse(AuthUserChangePasswordRequest.Parser);
        await callers.RequireAdminAsync(call);
        if (call.Message.Length > UsualChangeBytes && member.IsMemoryFull)
            return EtcdError.MemoryFull;
        if (request.Password.Length > 0 && ClusterKnowsHashes)
        {
            request.HashedPassword = await member.HashPasswordAsync(request.Password, call.CancellationToken);
            request.Password = "";
        }
        return headers.Reply(call, await callers.ProposeAsync(call, RequestKind.AuthUserChangePassword, request.ToByteArray()));
    }
}
