using System.Runtime.CompilerServices;
using Etcd.Api.Sharing;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Wire;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Membership;
using Google.Protobuf;

namespace Etcd.Api.Pipeline;

/// <summary>Finds out who makes a call, on every route, and proposes in that name.</summary>
/// <remarks>Of the credentials that the call accepts, the first that is there decides (docs/formats/api.md#tokens):
/// <list type="number">
/// <item>a password, in a basic <c>authorization</c> header;</item>
/// <item>a token in the metadata <c>token</c>, also an empty one, or in <c>authorization</c>, with or without <c>Bearer </c>;</item>
/// <item>with <c>--client-cert-auth</c>, the common name of the client's certificate.</item>
/// </list></remarks>
/// <param name="sessions">Is told whose each connection is; null for a look-up that does not count.</param>
public sealed class Callers(IMember member, UserSessions? sessions = null)
{
    private const string Bearer = "Bearer ";
    private const int MaxAttempts = 10;

    /// <summary>Unlike a token, a certificate does not get old when users or roles change. So such a change fails no request that is under
    /// way: its permissions are checked against the state in which it is applied.</summary>
    private const ulong EveryRevision = long.MaxValue;

    private readonly VerifiedPasswords _passwords = new(member);
    private readonly DisputedRights _disputed = new(member);

    internal UserSessions? Sessions => sessions;

    /// <summary>Sets <see cref="Call.Caller"/>. It stays until users or roles change, unless the call may outlast its token.</summary>
    /// <returns>At once, and nobody, while authentication is off.</returns>
    /// <exception cref="EtcdException">The token is invalid, or the connection is beyond its user's share.</exception>
    public ValueTask<Identity> ResolveAsync(Call call) => ResolveAsync(call, member.Auth.Current);

    /// <summary>For a check against that view. In a later one authentication may be off, and the caller would be nobody.</summary>
    public ValueTask<Identity> ResolveAsync(Call call, AuthView view) =>
        !view.Enabled ? new(Identity.None)
        : call.Caller is { } known && known.ResolvedAt == view.Revision && !known.Proof.HasFlag(Credentials.V2User) && !call.IsLasting
            ? new(IdentityOf(known))
        : LookUpAsync(call, view);

    /// <summary>Refuses callers without credentials; any user will do.</summary>
    /// <returns>Who it is; nobody while authentication is off.</returns>
    public async ValueTask<Identity> RequireUserAsync(Call call)
    {
        Identity identity = await ResolveAsync(call);
        return identity.UserName.Length > 0 || !member.Auth.Current.Enabled ? identity : throw new EtcdException(EtcdError.UserEmpty);
    }

    /// <summary>For plain HTTP. False while authentication is off: nobody is a user then.</summary>
    public async ValueTask<bool> IsRootAsync(Call call)
    {
        AuthView view = member.Auth.Current;
        try
        {
            // As for v3's keys, a JSON web token ends with the next change of users.
            return view.Enabled && await ResolveAsync(call) is var who && who.AuthRevision >= view.Revision && view.CheckAdmin(who) is null;
        }
        catch (EtcdException)
        {
            return false;
        }
    }

    /// <summary>Whether the caller is root, or need not be. A member that has not caught up may not know that authentication is on.</summary>
    public async ValueTask<bool> MaySeeAllAsync(Call call) => (member.IsReady && !member.Auth.Current.Enabled) || await IsRootAsync(call);

    /// <summary>Proposes a decoded request, without its unknown fields. Go's etcd before 3.7 crashes at an entry with a field of the wrong
    /// type, at every start again.</summary>
    public ValueTask<ApplyResult> ProposeAsync<T>(ServerCall call, RequestKind kind, T request)
        where T : IMessage<T>, new() =>
        ProposeAsync(call, kind, UnknownFields.EncodeKnown(request));

    /// <summary>Proposes a request in the caller's name.</summary>
    /// <param name="request">It must have passed a reader that rejects fields of the wrong type.</param>
    public ValueTask<ApplyResult> ProposeAsync(ServerCall call, RequestKind kind, ReadOnlyMemory<byte> request)
    {
        AuthView view = member.Auth.Current;
        if (_disputed.ConcernCaller(view, kind, request.Span))
            return JudgeAndProposeAsync(call, kind, request, outlastsUsers: true);
        if (_disputed.ConcernLease(view, kind, request.Span))
            return JudgeAndProposeAsync(call, kind, request, outlastsUsers: false);
        ValueTask<Identity> identity = ResolveAsync(call, view);
        return identity.IsCompletedSuccessfully && !MayGetOld(call, view) && !NeedsRevision(call, kind)
            ? ProposeAsync(call, kind, request, identity.Result)
            : ProposeAtRevisionAsync(call, kind, request, identity);
    }

    private ValueTask<ApplyResult> ProposeAsync(ServerCall call, RequestKind kind, ReadOnlyMemory<byte> request, Identity identity)
    {
        // Go's 3.4 and 3.5 forget a CORRUPT alarm when another one is cleared, and would apply what this member rejects.
        bool changesKeys = kind is RequestKind.Put or RequestKind.DeleteRange or RequestKind.Txn or RequestKind.Compaction
            or RequestKind.LeaseGrant or RequestKind.LeaseRevoke;
        if (changesKeys && member.Alarms.HasCorrupt && member.MayHaveGoBefore(ClusterVersion.V36))
            return new(ApplyResult.Refused(EtcdError.Corrupt));
        // See Dispute.OldRootToken: later releases do not look at root's revision here.
        AuthView view = member.Auth.Current;
        if (kind == RequestKind.LeaseRevoke && view.Enabled && view.CheckAdmin(identity) is null)
            identity = identity with { AuthRevision = EveryRevision };
        // Members of older versions overlook parts of a transaction (see KeyPermissions): an entry that some apply and others refuse
        // would make them differ, so it must not get into the log (docs/formats/peer.md#mixed-versions).
        return kind == RequestKind.Txn && view.Enabled && !identity.IsJudged
            && KeyPermissions.CheckTxn(view, identity, request.Span, member.Leases) is { } refusal
            ? new ValueTask<ApplyResult>(ApplyResult.Refused(refusal))
            : member.ProposeAsync(kind, request, identity, call.CancellationToken, call);
    }

    /// <summary>Judges the caller's rights in the cluster's present state, and proposes an entry that no member judges again.</summary>
    /// <param name="outlastsUsers">False if every member rejects the entry after a change of users. It is judged again then.</param>
    private async ValueTask<ApplyResult> JudgeAndProposeAsync(
        ServerCall call, RequestKind kind, ReadOnlyMemory<byte> request, bool outlastsUsers)
    {
        for (int attempt = 1; ; attempt++)
        {
            await member.ReadBarrierAsync(call.CancellationToken);
            AuthView view = member.Auth.Current;
            Identity identity = await ResolveAsync(call, view);
            if (_disputed.Judge(view, identity, kind, request.Span) is { } denied)
                return ApplyResult.Refused(denied);
            ApplyResult result = await ProposeAsync(
                call, kind, request, identity with { IsJudged = true, AuthRevision = outlastsUsers ? EveryRevision : view.Revision });
            if (result.Error != EtcdError.AuthOldRevision || attempt == MaxAttempts)
                return result;
        }
    }

    /// <summary>Whether the caller may be another when its entry is applied: a token has a revision, and credentials are not looked at
    /// while authentication is off.</summary>
    private static bool MayGetOld(Call call, AuthView view) => view.Enabled
        ? call.Caller is { Proof: Credentials.Token }
        : call.Connection is { CertificateNamesUser: true, ClientCertificate: not null } || TokenOf(call) is not null;

    /// <summary>Older releases overlook some of the rights that a transaction needs, but all reject an old revision.</summary>
    private bool NeedsRevision(Call call, RequestKind kind) =>
        kind == RequestKind.Txn && call.Caller is { AuthRevision: EveryRevision } && member.MayHaveGoBefore(ClusterVersion.V37);

    /// <summary>A change of users or roles that overtakes a request voids its entry, and a managed cluster makes such changes by itself.
    /// So does switching authentication on. If the credentials hold afterwards, the request is proposed again.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<ApplyResult> ProposeAtRevisionAsync(
        ServerCall call, RequestKind kind, ReadOnlyMemory<byte> request, ValueTask<Identity> resolving)
    {
        Identity AtRevision(Identity who) => NeedsRevision(call, kind) ? who with { AuthRevision = call.Caller!.ResolvedAt } : who;

        Identity identity = AtRevision(await resolving);
        for (int attempt = 1; ; attempt++)
        {
            ApplyResult result = await ProposeAsync(call, kind, request, identity);
            bool isOvertaken =
                result.Error == EtcdError.AuthOldRevision || (result.Error == EtcdError.UserEmpty && identity == Identity.None);
            if (!isOvertaken || attempt == MaxAttempts)
                return result;
            AuthView view = member.Auth.Current;
            Identity renewed = AtRevision(await ResolveAsync(call, view));
            if (view.Enabled && renewed.AuthRevision == identity.AuthRevision)
                return result;
            identity = renewed;
        }
    }

    /// <summary>The token that the call brings, be it good or not; null if it brings none.</summary>
    public static string? TokenOf(Call call)
    {
        // That name is gRPC's metadata. In plain HTTP such a header is meant for something else, a proxy for example.
        string? token = (call is ServerCall ? call.GetHeader("token") : null) ?? call.GetHeader("authorization");
        return token is not null && token.StartsWith(Bearer, StringComparison.Ordinal) ? token[Bearer.Length..] : token;
    }

    private static Identity IdentityOf(Caller? caller) => caller is null ? Identity.None : new Identity(caller.Name, caller.AuthRevision);

    private async ValueTask<Identity> LookUpAsync(Call call, AuthView view)
    {
        Caller? caller = null;
        string? token = TokenOf(call);
        if (BasicCredentials.Of(token) is (string name, string password) && call.Accepts.HasFlag(Credentials.Password))
        {
            // Only root and monitors have a use for one, and the same name may be that of a v2 user, whose every request would cost a bcrypt.
            if (view.CheckMonitor(new Identity(name, view.Revision)) is null && view.PasswordHashOf(name) is { IsEmpty: false } hash
                && await _passwords.IsRightAsync(hash.ToStringUtf8(), password, call.CancellationToken))
            {
                caller = new Caller(name, Credentials.Password, view.Revision, view.Revision);
            }
        }
        else if (token is not null)
        {
            Identity found = await member.Tokens.FindAsync(token, call.CancellationToken) ?? throw new EtcdException(EtcdError.InvalidAuthToken);
            caller = new Caller(found.UserName, Credentials.Token, found.AuthRevision, view.Revision);
        }
        else if (call.Connection is { CertificateNamesUser: true, CommonName.Length: > 0 } client && call.Accepts.HasFlag(Credentials.Certificate))
        {
            caller = new Caller(client.CommonName, Credentials.Certificate, EveryRevision, view.Revision);
        }
        call.Caller = caller ?? (call.Caller?.Proof.HasFlag(Credentials.V2User) == true ? call.Caller : null);
        return caller is not null && sessions?.Claim(call.Connection, caller.Name) is { } surplus
            ? throw new EtcdException(surplus)
            : IdentityOf(caller);
    }
}
