using System.Runtime.CompilerServices;
using Etcd.Api.Pipeline;
using Etcd.Audit.Records;
using Etcd.Cryptography;
using Etcd.Foundation.Memory;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Http;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Requests;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Server.Capabilities;
using Etcd.Server.Tokens;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Membership;

namespace Etcd.Api.Services;

/// <summary>etcdserverpb.Auth (docs/formats/api.md#users-and-roles). All but logging in and the status go through the log, reads too, as in
/// etcd.</summary>
internal sealed class AuthService(IMember member, Rights rights, Callers callers, ResponseHeaders headers, SpaceGuard space)
{
    private const string Service = "etcdserverpb.Auth";

    /// <summary>A password can be changed on a full member, too, unless its hash is absurdly long.</summary>
    private const int UsualChangeBytes = 1024;

    private const int DecoyBytes = 24;

    // Weak, so that what was remembered goes with the connection.
    private readonly ConditionalWeakTable<ClientConnection, LoginMemory> _memories = [];
    private readonly DisputedRequests _disputed = new(member);

    public IEnumerable<Rpc> Routes =>
    [
        Replicated("AuthEnable", Verbs.AuthEnable, RequestKind.AuthEnable),
        Replicated("AuthDisable", Verbs.AuthDisable, RequestKind.AuthDisable),
        new(Service, "AuthStatus", StatusAsync) { Right = Rights.Anybody, Cost = Costs.Small, Verb = Verbs.Status },
        new(Service, "Authenticate", AuthenticateAsync) { Right = Rights.Anybody, Cost = Costs.Small, Verb = Verbs.Login },
        new(Service, "UserAdd", UserAddAsync)
        {
            Right = rights.ChangeUsers, Cost = Costs.Small, NeedsLeader = true, Verb = Verbs.UserAdd,
        },
        // Users may see themselves and their roles, which the state machine checks.
        Listing("UserGet", Verbs.UserGet, RequestKind.AuthUserGet, rights.User, static (call, view) =>
            view.Users.GetValueOrDefault(call.Parse(AuthUserGetRequest.Parser).Name)?.CalculateSize() ?? 0),
        Listing("RoleGet", Verbs.RoleGet, RequestKind.AuthRoleGet, rights.User, static (call, view) =>
            view.Roles.GetValueOrDefault(call.Parse(AuthRoleGetRequest.Parser).Role)?.EncodedBytes ?? 0),
        Listing("UserList", Verbs.UserList, RequestKind.AuthUserList, rights.Root, static (_, view) => view.UserList.Length),
        Listing("RoleList", Verbs.RoleList, RequestKind.AuthRoleList, rights.Root, static (_, view) => view.RoleList.Length),
        Replicated("UserDelete", Verbs.UserDelete, RequestKind.AuthUserDelete),
        new(Service, "UserChangePassword", ChangePasswordAsync)
        {
            Right = rights.ChangeUsers,
            Cost = Costs.Small,
            NeedsLeader = true,
            Verb = Verbs.UserChangePassword,
        },
        Replicated("UserGrantRole", Verbs.UserGrantRole, RequestKind.AuthUserGrantRole),
        Replicated("UserRevokeRole", Verbs.UserRevokeRole, RequestKind.AuthUserRevokeRole),
        Replicated("RoleAdd", Verbs.RoleAdd, RequestKind.AuthRoleAdd),
        Replicated("RoleDelete", Verbs.RoleDelete, RequestKind.AuthRoleDelete),
        Replicated("RoleGrantPermission", Verbs.RoleGrantPermission, RequestKind.AuthRoleGrantPermission),
        Replicated("RoleRevokePermission", Verbs.RoleRevokePermission, RequestKind.AuthRoleRevokePermission),
    ];

    private Rpc Replicated(string name, Verb verb, RequestKind kind) => new(Service, name, call => CheckAndProposeAsync(call, kind))
    {
        Right = rights.ChangeUsers,
        Cost = Costs.Small,
        Verb = verb,
        NeedsLeader = true,
    };

    /// <param name="responseBytes">At present. The response is in memory where it is applied, and again on its way out.</param>
    private Rpc Listing(string name, Verb verb, RequestKind kind, Right right, Func<ServerCall, AuthView, long> responseBytes) =>
        new(Service, name, call => CheckAndProposeAsync(call, kind))
        {
            Right = rights.AfterBarrier(right),
            Verb = verb,
            NeedsLeader = true,
            // Few may be in the log at once: changes that are ahead of them there can make each response much larger.
            Cost = Costs.Whole(call => Math.Max(
                responseBytes((ServerCall)call, member.Auth.Current) * (1 + call.ResponseCopies),
                call.Connection.Accountant.FloorOf(MemoryUse.Work) / 2)),
        };

    private ValueTask<GrpcStatus> CheckAndProposeAsync(ServerCall call, RequestKind kind)
    {
        AuthRequests.Check(kind, call.Message.Span);
        if (_disputed.Check(kind, call.Message.Span) is { } disputed)
            return new ValueTask<GrpcStatus>(disputed);
        bool adds = kind is RequestKind.AuthUserGrantRole or RequestKind.AuthRoleAdd or RequestKind.AuthRoleGrantPermission;
        return adds && space.CheckMemory() is { } full ? new ValueTask<GrpcStatus>(full) : ProposeAsync(call, kind);
    }

    private async ValueTask<GrpcStatus> ProposeAsync(ServerCall call, RequestKind kind) => headers.Reply(call, await callers.ProposeAsync(call, kind, call.Message));

    /// <remarks>Go's etcd reads it through the log. Without a leader it is served from local state, which the console needs then.</remarks>
    private async ValueTask<GrpcStatus> StatusAsync(ServerCall call)
    {
        if (member.IsReady && member.HasLeader)
            await member.ReadBarrierAsync(call.CancellationToken);
        AuthView view = member.Auth.Current;
        call.WriteMessage(new AuthStatusResponse { Header = headers.Create(), Enabled = view.Enabled, AuthRevision = view.Revision });
        return GrpcStatus.Ok;
    }

    private async ValueTask<GrpcStatus> AuthenticateAsync(ServerCall call)
    {
        AuthenticateRequest request = call.Parse(AuthenticateRequest.Parser);
        LoginMemory memory = _memories.GetOrCreateValue(call.Connection);
        string password = PasswordText.Restore(request.Password, call.Message.Span);
        bool beginsSession = call.GetHeader(GrpcHeaders.Session) is "true";
        string token = await member.AuthenticateAsync(request.Name, password, memory, beginsSession, call.CancellationToken);
        call.Caller = new Caller(request.Name, Credentials.Password);
        if (callers.Sessions?.Claim(call.Connection, request.Name) is { } surplus)
            return surplus;
        call.WriteMessage(new AuthenticateResponse { Header = headers.Create(), Token = token });
        return GrpcStatus.Ok;
    }

    private async ValueTask<GrpcStatus> UserAddAsync(ServerCall call)
    {
        AuthUserAddRequest request = call.Parse(AuthUserAddRequest.Parser);
        if (request.Name.Length == 0)
            return EtcdError.UserEmpty;
        if (space.CheckMemory() is { } full)
            return full;
        if (AuthStore.ValidateName(request.Name) is { } invalid)
            return invalid;
        bool hasPassword = request.Options is not { NoPassword: true };
        request.HashedPassword = hasPassword ? await member.HashPasswordAsync(request.Password, call.CancellationToken) : "";
        request.Password = hasPassword ? ClearTextFor(request.Password) : "";
        return headers.Reply(call, await callers.ProposeAsync(call, RequestKind.AuthUserAdd, request));
    }

    private async ValueTask<GrpcStatus> ChangePasswordAsync(ServerCall call)
    {
        AuthUserChangePasswordRequest request = call.Parse(AuthUserChangePasswordRequest.Parser);
        // Compat: Go's etcd reports a success here and sets no password. Our etcdctl asks to be told.
        if (call.GetHeader(GrpcHeaders.NeedsPassword) is "true"
            && member.Auth.Current.Users.GetValueOrDefault(request.Name) is { Options.NoPassword: true })
        {
            return EtcdError.PasswordForNoPasswordUser;
        }
        if (call.Message.Length > UsualChangeBytes && space.CheckMemory() is { } full)
            return full;
        if (request.Password.Length > 0)
        {
            request.HashedPassword = await HashForChangeAsync(request, call.CancellationToken);
            request.Password = ClearTextFor(request.Password);
        }
        else if (_disputed.CheckHash(request.HashedPassword) is { } disputed)
        {
            return disputed;
        }
        return headers.Reply(call, await callers.ProposeAsync(call, RequestKind.AuthUserChangePassword, request));
    }

    /// <summary>Keeps the stored hash if the password and the cost stay the same. Configuration tools set passwords at every run, and a new
    /// hash would end the user's watches.</summary>
    private async ValueTask<string> HashForChangeAsync(AuthUserChangePasswordRequest request, CancellationToken cancellationToken)
    {
        string fresh = await member.HashPasswordAsync(request.Password, cancellationToken);
        return member.Auth.Current.PasswordHashOf(request.Name) is { } stored
            && Bcrypt.CostOf(stored.Span) == Bcrypt.CostOf(Convert.FromBase64String(fresh))
            && await member.VerifyPasswordAsync(stored.ToStringUtf8(), request.Password, cancellationToken)
            ? stored.ToBase64()
            : fresh;
    }

    /// <summary>What an entry carries beside a password's hash. Go's 3.4 ignores the hash, and needs the password itself.</summary>
    /// <remarks>While no member runs 3.4 but the cluster version allows it, the entry has a random text instead. A 3.4 that later
    /// replays the entry would otherwise set the empty password.</remarks>
    private string ClearTextFor(string password) =>
        password.Length == 0 || member.Cluster.Current.Version is not { } version || version >= ClusterVersion.V35 ? ""
        : member.DissentOn(Dispute.Password) >= Dissent.Unknown ? password
        : Convert.ToBase64String(SecureRandom.GetBytes(DecoyBytes));
}
