using Etcd.Cryptography;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Server.Boot;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Server.Tokens;

/// <summary>Issues tokens and recognises them, in the way that <c>--auth-token</c> chose.</summary>
/// <remarks>What it inherits from <see cref="IAuthTokens"/> is called by the apply thread, the rest by any.</remarks>
internal abstract class TokenProvider : IAuthTokens
{
    /// <param name="specification">Value of <c>--auth-token</c>: <c>simple</c>, <c>jwt,option=value,…</c>, or empty for no tokens.</param>
    /// <param name="simpleTtl">Idle time that ends a simple token.</param>
    /// <param name="maxSimpleBytes">Memory of all simple tokens.</param>
    /// <exception cref="BootException">The options make no sense, or a key cannot be used.</exception>
    public static TokenProvider Open(
        string specification, TimeSpan simpleTtl, TimeProvider clock, Logger log, long maxSimpleBytes = long.MaxValue,
        KeyProtection? protection = null)
    {
        if (specification.Length == 0)
            return new NoTokens();
        (string type, Dictionary<string, string> options) = Split(specification, log);
        switch (type)
        {
            case "simple":
                log.Warn("simple token is not cryptographically signed");
                return new SimpleTokens(clock, simpleTtl, maxSimpleBytes);
            case "jwt" when !OpenSslLibrary.IsPresent:
                throw new BootException($"--auth-token jwt needs OpenSSL: {OpenSslLibrary.Problem}", OpenSslLibrary.Fix);
            case "jwt":
                return JwtSettings.Read(options, protection ?? KeyProtection.None, log).Open(clock, log, maxSimpleBytes);
            default:
                log.Warn("unknown token type", ("type", type), ("error", InvalidOptions));
                throw Refuse($"--auth-token: token type \"{type}\" is none of simple, jwt");
        }
    }

    /// <summary>What the API asks.</summary>
    public abstract ITokenDirectory CreateDirectory(AppliedLogins logins);

    /// <summary>Why nobody can log in here at all; null if they can.</summary>
    public virtual EtcdError? WhyNobodyCanLogIn => null;

    /// <summary>Makes the token of a login that has been applied, where tokens are signed rather than remembered.</summary>
    /// <returns>Null if the token is the one that applying the login gave.</returns>
    /// <param name="session">What applying the login gave, if it has begun a session.</param>
    public virtual string? Sign(string userName, ulong authRevision, ByteString? passwordHash = null, string? session = null) => null;

    /// <summary>What names a token's session in the log, whether or not it is open. Null for any other kind of token.</summary>
    public virtual string? FindSessionDigest(string token) => null;

    /// <summary>Memory of the tokens that it remembers.</summary>
    public virtual long Bytes => 0;

    /// <summary>Forgets what has expired; called every second or so.</summary>
    public virtual void Sweep()
    {
    }

    public virtual EtcdError? Assign(string userName, string simpleToken, ulong index, ulong authRevision, out string token)
    {
        token = "";
        return null;
    }

    public virtual void InvalidateUser(string userName)
    {
    }

    public virtual void EndSession(string digest)
    {
    }

    public virtual void EndSessions()
    {
    }

    public virtual void Enable()
    {
    }

    public virtual void Disable()
    {
    }

    internal static BootException Refuse(string fix) => new(InvalidOptions, fix);

    private const string InvalidOptions = "auth: invalid auth options";

    private static (string Type, Dictionary<string, string> Options) Split(string specification, Logger log)
    {
        string[] parts = specification.Split(',');
        Dictionary<string, string> options = new(StringComparer.Ordinal);
        foreach (string part in parts.Skip(1))
        {
            string[] pair = part.Split('=');
            if (pair.Length != 2)
            {
                log.Error("invalid token option", ("option", specification));
                throw Refuse($"--auth-token: \"{part}\" is not of the form option=value");
            }
            if (!options.TryAdd(pair[0], pair[1]))
            {
                log.Error("invalid token option", ("option", specification), ("duplicate-parameter", pair[0]));
                throw Refuse($"--auth-token: option {pair[0]} is given twice");
            }
        }
        return (parts[0], options);
    }

    /// <summary><c>--auth-token ""</c>: only client certificates name users.</summary>
    private sealed class NoTokens : TokenProvider, ITokenDirectory
    {
        public string Kind => "none";

        public override EtcdError WhyNobodyCanLogIn => EtcdError.AuthFailed;

        public override ITokenDirectory CreateDirectory(AppliedLogins logins) => this;

        public ValueTask<Identity?> FindAsync(string token, CancellationToken cancellationToken) => new((Identity?)null);
    }
}
