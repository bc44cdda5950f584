using Etcd.Api.Pipeline;
using Etcd.Api.V2.Auth;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.V2;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.V2;

/// <summary>Who makes a request of the v2 API, and what they may do. The v2 API has users and a switch of its own
/// (docs/formats/v2.md#users-and-roles), and v3's switch closes it as well (docs/secure/security.md#routes).</summary>
/// <remarks>Basic credentials decide if there are any; then, with <c>--client-cert-auth</c>, the common name of the client's certificate if
/// it names a user; else it is a guest.</remarks>
/// <param name="isExplicit">See <see cref="ApiOptions.IsV2Explicit"/>.</param>
internal sealed class V2Callers(IMember member, AuthDocuments documents, Callers callers, bool isExplicit)
{
    private readonly VerifiedPasswords _passwords = new(member);

    /// <summary>Whether v3's authentication keeps callers without credentials from the keys.</summary>
    public bool AreKeysClosed => !isExplicit && member.Auth.Current.Enabled;

    public static V2HttpException Unauthorized => new(StatusCodes.Status401Unauthorized, "Insufficient credentials");

    /// <summary>Whether v3's authentication, as far as this member has applied it, lets the request pass.</summary>
    public async ValueTask<bool> PassesV3Async(HttpContext context, V2Right right)
    {
        if (!member.Auth.Current.Enabled || (isExplicit && right is V2Right.Keys or V2Right.Status) || await callers.IsRootAsync(HttpCall.Of(context)))
            return true;
        // Anybody can create v2's root before v3's authentication is on, and an operator who did not ask for v2 does not look there.
        return (isExplicit || right != V2Right.Membership) && documents.IsEnabled && await FindUserAsync(context) is not null;
    }

    /// <summary>v2 entries name no user, so nothing checks them when they are applied. Before a request for keys enters the log, a member
    /// that lags must therefore learn whether authentication is on.</summary>
    /// <returns>Null, or why it could not.</returns>
    public async ValueTask<V2Error?> CatchUpAsync(Request request, CancellationToken cancellationToken)
    {
        try
        {
            if (!isExplicit && !KeyCalls.IsLocal(request))
                await member.ReadBarrierAsync(cancellationToken);
            return null;
        }
        catch (EtcdException unanswered)
        {
            return KeyCalls.ErrorOf(unanswered);
        }
    }

    /// <exception cref="V2HttpException">Authentication of either API is on, and the caller is not root.</exception>
    public async ValueTask RequireRootAsync(HttpContext context, V2Right right)
    {
        if (!await PassesV3Async(context, right)
            || (documents.IsEnabled && await FindUserAsync(context) is not { IsRoot: true } && !await callers.IsRootAsync(HttpCall.Of(context))))
        {
            throw Unauthorized;
        }
    }

    /// <summary>The last step before accounts or members are changed: the member may lag, and the body may have taken long.</summary>
    /// <inheritdoc cref="RequireRootAsync"/>
    public async ValueTask ConfirmAsync(HttpContext context, V2Right right)
    {
        await member.ReadBarrierAsync(context.RequestAborted);
        if (!await PassesV3Async(context, right))
            throw Unauthorized;
    }

    /// <param name="key">As the client spelled it: patterns are compared with that.</param>
    public async ValueTask<bool> MayUseAsync(HttpContext context, string key, bool recursive) =>
        await PassesV3Async(context, V2Right.Keys)
        && (!documents.IsEnabled || await CheckAsync(context, key, recursive) || await callers.IsRootAsync(HttpCall.Of(context)));

    private async ValueTask<bool> CheckAsync(HttpContext context, string key, bool recursive)
    {
        bool isWrite = !HttpMethods.IsGet(context.Request.Method) && !HttpMethods.IsHead(context.Request.Method);
        V2User? user = await FindUserAsync(context);
        if (user is not null)
            return user.Roles?.Any(role => documents.FindRole(role)?.Permissions.Allows(key, isWrite, recursive) == true) == true;
        // With wrong credentials the caller is not a guest. Compat: a guest's request is never taken as recursive.
        return !HasCredentials(context) && documents.FindRole(V2Role.GuestName)?.Permissions.Allows(key, isWrite, recursive: false) == true;
    }

    private static bool HasCredentials(HttpContext context) => context.Request.Headers.Authorization.ToString().Length > 0;

    /// <returns>Null if the credentials are wrong or there are none.</returns>
    private async ValueTask<V2User?> FindUserAsync(HttpContext context)
    {
        HttpCall call = HttpCall.Of(context);
        V2User? user = null;
        if (!HasCredentials(context))
        {
            // A proxy or a browser presents its certificate with the requests of others.
            if (call.Connection is { CertificateNamesUser: true, CommonName.Length: > 0 } client
                && call.Accepts.HasFlag(Credentials.Certificate))
            {
                user = documents.FindUser(client.CommonName);
            }
        }
        else if (BasicCredentials.Of(call.GetHeader("authorization")) is (string name, string password) && documents.FindUser(name) is { } named
            && await _passwords.IsRightAsync(named.Password, password, context.RequestAborted))
        {
            user = named;
        }
        if (user is not null)
            call.Caller ??= new Caller(user.Name, Credentials.V2User | (HasCredentials(context) ? Credentials.Password : Credentials.Certificate));
        return user;
    }
}
