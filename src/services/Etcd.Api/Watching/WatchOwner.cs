using Etcd.Api.Pipeline;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Api.Watching;

/// <summary>In whose name a watch, or the lease of a waiting call, runs. It outlasts the token that it was opened with.</summary>
/// <param name="PasswordHash">Stored hash of the password that the token was given out for; null without a token.</param>
internal sealed record WatchOwner(string UserName, ByteString? PasswordHash)
{
    /// <summary>Finds the caller in a state of users and roles that has its login. An older state may have the former password, and the
    /// watch would end when this member applies the new one.</summary>
    /// <exception cref="EtcdException">The token is invalid, or this member cannot catch up with its login.</exception>
    public static async ValueTask<Identified> IdentifyAsync(IMember member, Callers callers, Call call)
    {
        for (bool hasCaughtUp = false; ;)
        {
            AuthView view = member.Auth.Current;
            Identity identity;
            try
            {
                identity = await callers.ResolveAsync(call, view);
            }
            catch (EtcdException) when (!member.Auth.Current.Enabled)
            {
                continue;
            }
            // The look-up of a simple token waits until its login is applied.
            if (!ReferenceEquals(view, member.Auth.Current))
                continue;
            if (identity.UserName.Length == 0)
                return new Identified(view, identity, Owner: null);
            if (Callers.TokenOf(call) is null)
                return new Identified(view, identity, new WatchOwner(identity.UserName, PasswordHash: null));
            // A signed token can stay ahead, if it is from before a restore or from another issuer.
            if (identity.AuthRevision <= view.Revision || hasCaughtUp)
                return new Identified(view, identity, new WatchOwner(identity.UserName, view.PasswordHashOf(identity.UserName)));
            await CatchUpAsync(member, call);
            hasCaughtUp = true;
        }
    }

    /// <summary>Whether a running watch may go on after a change of users, roles or rights.</summary>
    public EtcdError? Check(AuthView view, ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) =>
        HasNewPassword(view) ? EtcdError.InvalidAuthToken : view.CheckRead(In(view), key, rangeEnd);

    /// <summary>A new password ends what was opened with a token that was given out for the old one.</summary>
    public bool HasNewPassword(AuthView view) => PasswordHash is { } then && view.PasswordHashOf(UserName) is { } now && now != then;

    public Identity In(AuthView view) => new(UserName, view.Revision);

    private static async ValueTask CatchUpAsync(IMember member, Call call)
    {
        try
        {
            await member.ReadBarrierAsync(call.CancellationToken);
        }
        catch (EtcdException)
        {
            // A simple token gets the same error here. Clients then log in again.
            throw new EtcdException(EtcdError.InvalidAuthToken);
        }
    }
}

/// <summary>A caller, and the users and roles in which it was found.</summary>
/// <param name="Owner">Null while authentication is off, and without credentials.</param>
internal readonly record struct Identified(AuthView View, Identity Identity, WatchOwner? Owner)
{
    /// <summary>A signed token from before a change of users may be for a former password.</summary>
    public bool IsOutdated => Owner is not null && Identity.AuthRevision < View.Revision;

    /// <summary>May the caller begin to watch this range?</summary>
    public EtcdError? CheckRead(Call call, ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) =>
        PasswordPort.Check(call, View) ?? View.CheckRead(Identity, key, rangeEnd);
}
