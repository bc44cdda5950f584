using Etcd.Api.Security;
using Etcd.Enrollment.Access;
using Etcd.Grpc.Server;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Wire;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Mvcc;

namespace Etcd.Api.Pipeline;

/// <summary>The rights that routes can need while authentication is on (docs/secure/security.md#routes).</summary>
/// <remarks>They keep callers from the member's memory and log. What applies an entry, or reads after a barrier, checks again.</remarks>
public sealed class Rights(IMember member, Callers callers, ApiOptions options, TimeProvider clock)
{
    private static readonly EtcdError s_needsRootsCertificate = new(
        StatusCode.PermissionDenied,
        "etcdserver: while authentication is off, this call needs a certificate with the common name root; "
        + "on a member, load the etcdctl.env of its managed folder");

    internal LegacyClients Legacy { get; } = new(options.AdmitsLegacyClients, clock);

    public static Right Anybody { get; } = static _ => default;

    /// <summary>It carries requests that are authorized one by one: the messages of a stream, or the calls of the JSON gateway.</summary>
    public static Right PerMessage => Anybody;

    /// <summary>Any user.</summary>
    public Right User => call => member.Auth.Current.Enabled ? CheckAsync(call, static (view, who, _) => CheckUser(view, who)) : default;

    /// <summary>A user with the role root.</summary>
    public Right Root => call => member.Auth.Current.Enabled ? CheckAsync(call, static (view, who, _) => view.CheckAdmin(who)) : default;

    /// <summary>Root, or a user with the role for monitoring. Only for routes that change nothing, and show no value and no secret.
    /// </summary>
    public Right Monitor =>
        call => member.Auth.Current.Enabled ? CheckAsync(call, static (view, who, _) => view.CheckMonitor(who)) : default;

    /// <summary>Any user but one that only monitors. That user sees the IDs of all leases, and could revoke those without keys.</summary>
    public Right LeaseHolder => call => member.Auth.Current.Enabled
        ? CheckAsync(call, static (view, who, _) => view.OnlyMonitors(who.UserName) ? EtcdError.PermissionDenied : CheckUser(view, who))
        : default;

    /// <summary>Root. In a managed cluster also a user who was granted the key by which Kubernetes' API servers agree on compactions.
    /// No member checks a compaction when it applies it, so members without this rule do not diverge.</summary>
    public Right Compactor => !options.IsManaged ? RootForChange : AfterBarrier(call => member.Auth.Current.Enabled
        ? CheckAsync(call, static (view, who, _) => HasCompactionKey(view, who) ? null : view.CheckAdmin(who))
        : default);

    /// <summary>Root, for a change that goes through the log. A member that lags may not know that authentication is on, or that a role or
    /// a token has ended, and applying the entry does not check all of that.</summary>
    public Right RootForChange => AfterBarrier(Root);

    /// <summary>As <see cref="RootForChange"/>, for a call that has a better error than a timeout when there is no leader.</summary>
    public Right RootAfterCatchingUp => AfterCatchingUp(Root);

    /// <summary>Root, for a change of users or roles.</summary>
    public Right ChangeUsers => AfterBarrier(Administrator(Identity.Server.UserName));

    /// <summary>Root, for routes that lead to the keys of a managed cluster's CAs.</summary>
    internal Right ManageCas => WithValidCertificate(AfterCatchingUp(Administrator(Identity.Server.UserName)));

    /// <summary>Root, for a call that gives an address a member's rights. Kubeadm adds its nodes with a certificate of its own.</summary>
    internal Right AdmitPeer => Administrator(Identity.Server.UserName, "kube-etcd-healthcheck-client");

    /// <summary>For routes that hand out certificates or tokens. A connection outlives the certificate of its handshake, as in Go's etcd,
    /// and its holder must not use it to get a new one.</summary>
    internal Right WithValidCertificate(Right right) => call =>
        options.IsManaged && call.Connection.ClientCertificate is { } shown && options.WhyCertificateEnded?.Invoke(shown) is { } cause
            ? new(EtcdError.CertificateEnded(cause))
            : right(call);

    /// <summary>Who makes a call that has passed <see cref="ManageCas"/>. While authentication is off, only its certificate names it.
    /// </summary>
    internal Asker AskerOf(Call call) => Asker.Of(
        member.Auth.Current,
        call.Caller?.Name ?? call.Connection.CommonName ?? "",
        call.Caller is null or { Proof: Credentials.Certificate } ? call.Connection.ClientCertificate : null);

    /// <summary>For a page that is open to all, and shows more to those with the right <see cref="Monitor"/>.</summary>
    internal async ValueTask<bool> MayMonitorAsync(Call call) => await callers.MaySeeAllAsync(call)
        || (member.Auth.Current is { Enabled: true } view && call.Caller is { } user && user.AuthRevision >= view.Revision
            && view.HasRole(user.Name, AuthView.MonitorRole));

    /// <summary>Rights to all keys that the request names.</summary>
    public Right Keys(RequestOpKind kind)
    {
        Func<AuthView, Identity, Call, EtcdError?> check = (view, who, call) => kind switch
        {
            RequestOpKind.Range => KeyPermissions.CheckRange(view, who, call.Message.Span),
            RequestOpKind.Put => KeyPermissions.CheckPut(view, who, call.Message.Span, member.Leases),
            RequestOpKind.DeleteRange => KeyPermissions.CheckDeleteRange(view, who, call.Message.Span),
            _ => KeyPermissions.CheckTxn(view, who, call.Message.Span, member.Leases),
        };
        // Compat: an invalid request is reported before a missing right.
        return call => !member.Auth.Current.Enabled ? default : Validate(kind, call.Message.Span) is { } invalid ? new(invalid) : CheckAsync(call, check);
    }

    /// <summary>Whether the client wants this member's own view, also if that is old. Only for a request that was validated.</summary>
    internal static bool IsSerializable(Route route, Call call) => route.RatedAs switch
    {
        RequestOpKind.Range => RangeRequestFields.Parse(call.Message.Span).Serializable,
        RequestOpKind.Txn => RequestValidation.IsSerializable(call.Message.Span),
        _ => false,
    };

    /// <summary>Whether the right may have been granted, or authentication switched off, in an entry that is not applied here yet.
    /// </summary>
    /// <remarks>It compares the texts, because locks and elections send them with another code.</remarks>
    internal static bool MayBeOutdated(EtcdError denial) => denial.Message == EtcdError.PermissionDenied.Message
        || denial.Message == EtcdError.UserEmpty.Message || denial.Message == EtcdError.UserNotFound.Message;

    /// <summary>For a call that goes through the log, whose entry has a name but no token. The token may have ended.</summary>
    internal Right AfterBarrier(Right right) => async call =>
    {
        await member.ReadBarrierAsync(call.CancellationToken);
        return await right(call);
    };

    /// <summary>Checks a right after catching up. A change that is rejected for lack of a quorum gets its reason at once.</summary>
    internal Right ForMembership(Right right, Func<ServerCall, MembershipRequest> read) => async call =>
        member.FindRejectionWithoutQuorum(read((ServerCall)call)) is { } rejection
            ? await right(call) ?? rejection
            : await AfterCatchingUp(right)(call);

    private Right AfterCatchingUp(Right right) => call => member.HasLeader ? AfterBarrier(right)(call) : right(call);

    /// <summary>Root. While authentication is off, a managed cluster asks for a certificate with one of these common names. Otherwise any
    /// client could get the CAs' keys as a new member, or give itself the role root.</summary>
    private Right Administrator(params string[] names) => call => CheckAsync(call, (view, who, call) =>
        view.Enabled ? view.CheckAdmin(who)
        : options.IsManaged && !names.Contains(call.Connection.CommonName) ? s_needsRootsCertificate
        : null);

    private static EtcdError? CheckUser(AuthView view, Identity who) => view.Enabled && who.UserName.Length == 0 ? EtcdError.UserEmpty : null;

    /// <summary>A range that happens to include the key does not count: a compaction drops the history of everybody's keys.</summary>
    private static bool HasCompactionKey(AuthView view, Identity who) => view.Users.TryGetValue(who.UserName, out var user)
        && user.Roles.Any(name => view.Roles.TryGetValue(name, out StoredRole? role) && role.KeyPermission.Any(static granted =>
            granted is { RangeEnd.IsEmpty: true, PermType: Permission.Types.Type.Write or Permission.Types.Type.Readwrite }
            && granted.Key.Span.SequenceEqual("compact_rev_key"u8)));

    private async ValueTask<EtcdError?> CheckAsync(Call call, Func<AuthView, Identity, Call, EtcdError?> check)
    {
        // The view first: an identity that is older than it would be rejected.
        AuthView view = member.Auth.Current;
        return check(view, await callers.ResolveAsync(call, view), call);
    }

    private EtcdError? Validate(RequestOpKind kind, ReadOnlySpan<byte> request) => kind switch
    {
        RequestOpKind.Range => RequestValidation.Range(request),
        RequestOpKind.Put => RequestValidation.Put(request),
        RequestOpKind.DeleteRange => RequestValidation.DeleteRange(request),
        _ => RequestValidation.Txn(request, options.MaxTxnOps),
    };
}
