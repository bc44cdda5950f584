using Etcd.Store.Auth;

namespace Etcd.Server.Tokens;

/// <summary>Looks simple tokens up for the API. Such a token names the log index of its login, so that it works on every member as
/// soon as that entry is applied there.</summary>
internal sealed class TokenDirectory(SimpleTokens tokens, Func<AuthView> auth, Func<ulong> appliedIndex, TimeProvider clock, TimeSpan patience) : ITokenDirectory
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(10);

    public ValueTask<Identity?> FindAsync(string token, CancellationToken cancellationToken)
    {
        // A token that is known here comes from a login that was applied here.
        if (tokens.FindInEitherSpelling(token) is { } user)
            return new ValueTask<Identity?>(new Identity(user, auth().Revision));
        if (SimpleTokens.IndexOf(token) is not { } index || appliedIndex() >= index)
            return new ValueTask<Identity?>((Identity?)null);
        return WaitAsync(token, index, cancellationToken);
    }

    private async ValueTask<Identity?> WaitAsync(string token, ulong index, CancellationToken cancellationToken)
    {
        long asked = clock.GetTimestamp();
        while (appliedIndex() < index)
        {
            // An invented index must not make the caller wait for ever.
            if (clock.GetElapsedTime(asked) > patience)
                return null;
            await Task.Delay(s_pollInterval, clock, cancellationToken);
        }
        return tokens.FindInEitherSpelling(token) is { } user ? new Identity(user, auth().Revision) : null;
    }
}
