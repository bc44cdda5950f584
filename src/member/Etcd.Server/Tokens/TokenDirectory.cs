using Etcd.Protocol.Errors;
using Etcd.Store.Auth;

namespace Etcd.Server.Tokens;

/// <summary>What a look-up of a token needs to know of its member.</summary>
/// <param name="AuthRevision">Of the users and roles in force.</param>
/// <param name="ReadBarrier">Waits until this member has applied all that is committed.</param>
/// <param name="Patience">How long a look-up waits for the index that a token names, if there is no quorum.</param>
internal sealed record AppliedLogins(
    Func<ulong> AuthRevision, Func<ulong> AppliedIndex, Func<CancellationToken, ValueTask> ReadBarrier, TimeSpan Patience)
{
    /// <summary>The users in force, for the passwords of signed tokens.</summary>
    public Func<AuthView>? Users { get; init; }
}

/// <summary>Looks simple tokens up for the API. Such a token names the log index of its login, so that it works on every member as
/// soon as that entry is applied there.</summary>
internal sealed class TokenDirectory(SimpleTokens tokens, AppliedLogins logins, TimeProvider clock) : ITokenDirectory
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>A follower has usually applied a new login by then.</summary>
    private static readonly TimeSpan s_usualLag = TimeSpan.FromMilliseconds(100);

    public ValueTask<Identity?> FindAsync(string token, CancellationToken cancellationToken) =>
        Find(token) is { } known ? new(known) : WaitAsync(token, cancellationToken);

    private Identity? Find(string token)
    {
        // The revision is read first, or a token could get the revision of the change that has ended it.
        ulong revision = logins.AuthRevision();
        return tokens.FindInEitherSpelling(token) is { } user ? new Identity(user, revision) : null;
    }

    private async ValueTask<Identity?> WaitAsync(string token, CancellationToken cancellationToken)
    {
        if (SimpleTokens.IndexOf(token) is not { } index)
            return null;
        long asked = clock.GetTimestamp();
        await WaitForIndexAsync(index, asked, s_usualLag, cancellationToken);
        // In Go's spelling, the login is the next entry. A token from before a restore can name an index that is far ahead of the log.
        if (logins.AppliedIndex() <= index && Find(token) is null && !await TryCatchUpAsync(cancellationToken))
            await WaitForIndexAsync(index, asked, logins.Patience, cancellationToken);
        return Find(token);
    }

    private async ValueTask WaitForIndexAsync(ulong index, long asked, TimeSpan limit, CancellationToken cancellationToken)
    {
        while (logins.AppliedIndex() < index && clock.GetElapsedTime(asked) <= limit)
            await Task.Delay(s_pollInterval, clock, cancellationToken);
    }

    /// <returns>False without a quorum. The logins that are applied here decide then.</returns>
    private async ValueTask<bool> TryCatchUpAsync(CancellationToken cancellationToken)
    {
        try
        {
            await logins.ReadBarrier(cancellationToken);
            return true;
        }
        catch (EtcdException)
        {
            return false;
        }
    }
}
