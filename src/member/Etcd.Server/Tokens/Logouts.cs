using Etcd.Protocol.Errors;
using Etcd.Server.Peers;
using Etcd.Server.Proposals;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Membership;
using Google.Protobuf;

namespace Etcd.Server.Tokens;

/// <summary>Ends the sessions of the console (docs/formats/api.md#log-out).</summary>
/// <remarks>Anybody can ask for a log-out, so it is written to the log only if some member accepts the token. That need not be this one:
/// a restart, a snapshot and idleness end a session at one member alone.</remarks>
internal sealed class Logouts(
    ulong ownId, TokenProvider tokens, ITokenDirectory directory, Func<ClusterView> cluster, PeerQuestions questions, Proposer proposer)
{
    /// <summary>See <see cref="IMember.LogOutAsync"/>.</summary>
    public async ValueTask LogOutAsync(string token, CancellationToken cancellationToken)
    {
        string digest = tokens.FindSessionDigest(token) ?? throw new EtcdException(EtcdError.InvalidAuthToken);
        if (!await IsOpenHereAsync(token, cancellationToken) && !await IsOpenElsewhereAsync(token, cancellationToken))
            throw new EtcdException(EtcdError.InvalidAuthToken);
        byte[] request = Logout.Of(digest).ToByteArray();
        ApplyResult result = await proposer.ProposeAsync(RequestKind.Authenticate, request, Identity.None, cancellationToken);
        // The entry ends as a failed login. Switching authentication off has ended all sessions.
        if (result.Error is { } error && error != EtcdError.AuthFailed && error != EtcdError.AuthNotEnabled)
            throw new EtcdException(error);
    }

    /// <summary>See <see cref="IPeerAnswers.IsSessionOpenAsync"/>.</summary>
    public async ValueTask<bool> IsOpenHereAsync(string token, CancellationToken cancellationToken)
    {
        try
        {
            return tokens.FindSessionDigest(token) is not null && await directory.FindAsync(token, cancellationToken) is not null;
        }
        catch (EtcdException failure) when (failure.Error == EtcdError.AuthOldRevision)
        {
            return false;
        }
    }

    /// <exception cref="EtcdException">Only a member that does not respond could still have the session.</exception>
    private async Task<bool> IsOpenElsewhereAsync(string token, CancellationToken cancellationToken)
    {
        bool?[] responses = await Task.WhenAll(cluster().Members.Where(member => member.Id != ownId).Select(AskAsync));
        if (responses.Contains(true))
            return true;
        return responses.Contains(null) ? throw new EtcdException(EtcdError.Timeout) : false;

        async Task<bool?> AskAsync(StoredMember member) => (bool?)await questions.AskAsync<object>(
            "the state of a session", member.Id, member.PeerUrls, PeerQuestions.QuickLimit,
            async (calls, url, limit) => await calls.IsSessionOpenAsync(url, token, limit), cancellationToken);
    }
}
