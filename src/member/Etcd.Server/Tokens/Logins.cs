using System.Text;
using Etcd.Cryptography;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server.Capabilities;
using Etcd.Server.Proposals;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Membership;
using Google.Protobuf;

namespace Etcd.Server.Tokens;

/// <summary>Passwords: logging in (docs/formats/api.md#log-in) and hashing new ones, with bcrypt off the request threads.</summary>
internal sealed class Logins(
    AuthStore auth, Proposer proposer, TokenProvider tokens, Func<CancellationToken, ValueTask> readBarrier,
    ClusterCapabilities capabilities, int bcryptCost, Logger log) : IDisposable
{
    private readonly PasswordWorkers _workers = new();

    /// <param name="memory">Passwords that were right on this connection before; null to check each time.</param>
    /// <param name="beginsSession">Whether <see cref="Logouts"/> can end the token.</param>
    /// <returns>The token.</returns>
    /// <exception cref="EtcdException">Authentication is off, or user and password do not go together.</exception>
    public async ValueTask<string> AuthenticateAsync(
        string userName, string password, LoginMemory? memory, bool beginsSession, CancellationToken cancellationToken)
    {
        while (true)
        {
            await readBarrier(cancellationToken);
            AuthView view = auth.Current;
            if (!view.Enabled)
                throw new EtcdException(EtcdError.AuthNotEnabled);
            await CheckPasswordAsync(view, userName, password, memory, cancellationToken);
            if (tokens.WhyNobodyCanLogIn is { } reason)
                throw new EtcdException(reason);
            string prefix = beginsSession ? SimpleTokens.NewSessionPrefix() : SimpleTokens.NewPrefix();
            var request = new InternalAuthenticateRequest { Name = userName, SimpleToken = prefix };
            ApplyResult result = await proposer.ProposeAsync(RequestKind.Authenticate, request.ToByteArray(), Identity.None, cancellationToken);
            if (result.Error is { } error)
                throw new EtcdException(error);
            // The password was checked against what may have changed before the login was applied: then once more.
            if (auth.Current.Revision != view.Revision)
                continue;
            string simple = AuthenticateResponse.Parser.ParseFrom(result.Body.Span).Token;
            return tokens.Sign(userName, view.Revision, view.PasswordHashOf(userName), beginsSession ? simple : null)
                ?? (capabilities.HasGoMemberFrom(ClusterVersion.V35) ? SimpleTokens.AsGoSpellsIt(simple) : simple);
        }
    }

    /// <returns>base64 of the bcrypt text, as it travels in the log.</returns>
    /// <exception cref="EtcdException">The password is too long for bcrypt, or is not UTF-8.</exception>
    public async ValueTask<string> HashAsync(string password, CancellationToken cancellationToken)
    {
        if (Bcrypt.Validate(password) is { } invalid)
            throw new EtcdException(invalid);
        byte[] hash = await _workers.RunAsync(
            user: "", () => Bcrypt.Hash(password, bcryptCost, SecureRandom.GetBytes(Bcrypt.SaltBytes)), cancellationToken);
        return Convert.ToBase64String(hash);
    }

    /// <summary>See <see cref="IMember.VerifyPasswordAsync"/>.</summary>
    /// <remarks>No two users have the same salt, so the hash stands for the user in the queue.</remarks>
    public ValueTask<bool> VerifyAsync(string bcryptText, string password, CancellationToken cancellationToken) =>
        new(_workers.RunAsync(user: bcryptText, () => Bcrypt.Verify(Encoding.UTF8.GetBytes(bcryptText), password), cancellationToken));

    public void Dispose() => _workers.Dispose();

    private async ValueTask CheckPasswordAsync(AuthView view, string userName, string password, LoginMemory? memory, CancellationToken cancellationToken)
    {
        if (memory is not null && memory.Knows(view, userName, password))
            return;
        if (await _workers.RunAsync(userName, () => view.CheckPassword(userName, password), cancellationToken) is { } refusal)
        {
            log.Warn("invalid authentication was requested", ("user", userName), ("error", refusal.Message));
            throw new EtcdException(refusal);
        }
        memory?.Remember(view, userName, password);
    }
}
