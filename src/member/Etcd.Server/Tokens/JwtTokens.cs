using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Server.Tokens;

/// <summary><c>--auth-token jwt</c>: tokens that carry their user and auth revision, signed (RFC 7519, compact form of RFC 7515).</summary>
/// <remarks><code>
/// base64url({"alg":"RS256","typ":"JWT"}) . base64url({"exp":1795383737,"revision":3,"username":"root"}) . base64url(signature)
/// </code>
/// Nothing is replicated or remembered, so a token works on every member that has the key, and dies with its time or with the
/// next change of users and rights. As in Go's etcd, that change ends only its access to keys. The claim <c>etcd-login</c> is ours: it is a
/// digest of the user's password hash, so that a new password ends the token for every call. The console's tokens have our claim
/// <c>etcd-session</c>, a simple token without which the signed one is invalid.</remarks>
internal sealed class JwtTokens(JwtKey key, TimeSpan ttl, SimpleTokens sessions, TimeProvider clock, Logger log)
    : TokenProvider, ITokenDirectory
{
    /// <summary>Longer ones are refused unread.</summary>
    private const int MaxTokenChars = 16 * 1024;

    /// <summary>A signature check costs about as much as several requests, so the tokens in use are remembered.</summary>
    private const int MaxRemembered = 10_000;

    private readonly ConcurrentDictionary<string, Claims> _verified = new(StringComparer.Ordinal);
    private readonly string _header = Base64Url.EncodeToString(Encoding.UTF8.GetBytes($$"""{"alg":"{{key.Method}}","typ":"JWT"}"""));
    private AppliedLogins? _logins;
    private ITokenDirectory? _openSessions;

    public string Kind => key.PublicKey is { } bytes
        ? $"jwt {key.Method} with key {Convert.ToHexStringLower(SHA256.HashData(bytes), 0, 4)}"
        : $"jwt {key.Method}";

    public override EtcdError? WhyNobodyCanLogIn => key.CanSign ? null : EtcdError.VerifyOnlyKey;

    public override long Bytes => sessions.Bytes;

    public override ITokenDirectory CreateDirectory(AppliedLogins logins)
    {
        (_logins, _openSessions) = (logins, sessions.CreateDirectory(logins));
        return this;
    }

    public override EtcdError? Assign(string userName, string simpleToken, ulong index, ulong authRevision, out string token) =>
        SimpleTokens.IsSession(simpleToken)
            ? sessions.Assign(userName, simpleToken, index, authRevision, out token)
            : base.Assign(userName, simpleToken, index, authRevision, out token);

    public override string? FindSessionDigest(string token) =>
        Verify(token)?.Session is { } session ? sessions.FindSessionDigest(session) : null;

    public override void EndSession(string digest) => sessions.EndSession(digest);

    public override void EndSessions() => sessions.EndSessions();

    public override void Enable() => sessions.Enable();

    public override void Disable() => sessions.Disable();

    public override string Sign(string userName, ulong authRevision, ByteString? passwordHash = null, string? session = null)
    {
        ReadOnlyMemory<byte> payload = JsonOutput.Object(writer =>
        {
            writer.WriteNumber("exp", (clock.GetUtcNow() + ttl).ToUnixTimeSeconds());
            if (passwordHash is not null)
                writer.WriteString("etcd-login", DigestOf(passwordHash));
            if (session is not null)
                writer.WriteString("etcd-session", session);
            writer.WriteNumber("revision", authRevision);
            writer.WriteString("username", userName);
        });
        string signed = $"{_header}.{Base64Url.EncodeToString(payload.Span)}";
        return $"{signed}.{Base64Url.EncodeToString(key.Sign(Encoding.ASCII.GetBytes(signed)))}";
    }

    public ValueTask<Identity?> FindAsync(string token, CancellationToken cancellationToken)
    {
        if (!_verified.TryGetValue(token, out Claims? claims))
        {
            claims = Verify(token);
            if (claims is null)
                return new ValueTask<Identity?>((Identity?)null);
            if (_verified.Count >= MaxRemembered)
                _verified.Clear();
            _verified[token] = claims;
        }
        if (!claims.AreValidAt(clock.GetUtcNow()))
            return new ValueTask<Identity?>((Identity?)null);
        return claims.Session is null ? Identify(claims) : IdentifyInSessionAsync(claims, cancellationToken);
    }

    public override void Sweep()
    {
        sessions.Sweep();
        DateTimeOffset now = clock.GetUtcNow();
        foreach ((string token, Claims claims) in _verified)
        {
            if (!claims.AreValidAt(now))
                _verified.TryRemove(token, out _);
        }
    }

    private ValueTask<Identity?> Identify(Claims claims) => IsOfFormerPassword(claims)
        ? ValueTask.FromException<Identity?>(new EtcdException(EtcdError.AuthOldRevision))
        : new ValueTask<Identity?>(new Identity(claims.UserName, claims.Revision));

    private async ValueTask<Identity?> IdentifyInSessionAsync(Claims claims, CancellationToken cancellationToken) =>
        await _openSessions!.FindAsync(claims.Session!, cancellationToken) is null ? null : await Identify(claims);

    /// <summary>The hash has a secret salt, so its digest does not help to guess the password.</summary>
    private static string DigestOf(ByteString passwordHash) => Base64Url.EncodeToString(SHA256.HashData(passwordHash.Span).AsSpan(0, 12));

    /// <summary>Only a member that has applied more than the login knew can tell. Another digest alone does not show a new password,
    /// because each member of Go's 3.4 has drawn its own salt.</summary>
    private bool IsOfFormerPassword(Claims claims) => claims.Login is not null && _logins?.Users?.Invoke() is { } users
        && claims.Revision < users.Revision && !users.HasKeptPassword(claims.UserName, claims.Revision)
        && (users.PasswordHashOf(claims.UserName) is not { } hash || DigestOf(hash) != claims.Login);

    private Claims? Verify(string token)
    {
        string problem = "token is malformed";
        if (token.Length <= MaxTokenChars && token.Split('.') is [var header, var payload, var signature] && Decode(header) is { } head && Decode(payload) is { } body && Decode(signature) is { } proof)
        {
            if (!NamesOurMethod(head))
                problem = "invalid signing method";
            else if (!key.Verify(Encoding.ASCII.GetBytes($"{header}.{payload}"), proof))
                problem = "signature is invalid";
            else if (Claims.Parse(body) is not { } claims)
                problem = "claims are missing or malformed";
            else
                return claims;
        }
        // Never the token itself: a reader of the log could use one that only this member refuses.
        log.Warn("failed to parse a JWT token", ("error", problem));
        return null;
    }

    private static byte[]? Decode(string part)
    {
        try
        {
            return part.Contains('=') ? null : Base64Url.DecodeFromChars(part);
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private bool NamesOurMethod(byte[] header)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(header);
            // Compared and not taken out: a string that is not UTF-8 would throw.
            return document.RootElement.ValueKind == JsonValueKind.Object && document.RootElement.TryGetProperty("alg", out JsonElement name)
                && name.ValueKind == JsonValueKind.String && name.ValueEquals(key.Method);
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <param name="Expires">Seconds since 1970; a token without is good for ever, as in etcd.</param>
    /// <param name="NotBefore">Seconds since 1970.</param>
    /// <param name="Login">Null in the tokens of Go's etcd and of other issuers.</param>
    /// <param name="Session">Null unless a log-out can end the token.</param>
    private sealed record Claims(string UserName, ulong Revision, double Expires, double NotBefore, string? Login, string? Session)
    {
        public bool AreValidAt(DateTimeOffset now)
        {
            double seconds = now.ToUnixTimeMilliseconds() / 1000.0;
            return seconds < Expires && seconds >= NotBefore;
        }

        public static Claims? Parse(byte[] payload)
        {
            try
            {
                using JsonDocument document = JsonDocument.Parse(payload);
                JsonElement root = document.RootElement;
                if (root.ValueKind != JsonValueKind.Object
                    || !root.TryGetProperty("username", out JsonElement user) || user.ValueKind != JsonValueKind.String
                    || !root.TryGetProperty("revision", out JsonElement revision) || revision.ValueKind != JsonValueKind.Number
                    || !TryReadTime(root, "exp", double.PositiveInfinity, out double expires)
                    || !TryReadTime(root, "nbf", double.NegativeInfinity, out double notBefore))
                    return null;
                // Compat: Go reads any JSON number as float64 and cuts it off.
                double number = revision.GetDouble();
                string? login = root.TryGetProperty("etcd-login", out JsonElement digest) ? digest.ToString() : null;
                string? session = root.TryGetProperty("etcd-session", out JsonElement simple) ? simple.ToString() : null;
                return number is >= 0 and < ulong.MaxValue
                    ? new Claims(user.GetString()!, (ulong)number, expires, notBefore, login, session)
                    : null;
            }
            catch (Exception malformed) when (malformed is JsonException or InvalidOperationException) // The latter for a name that is not UTF-8.
            {
                return null;
            }
        }

        private static bool TryReadTime(JsonElement root, string name, double missing, out double seconds)
        {
            seconds = missing;
            return !root.TryGetProperty(name, out JsonElement time) || (time.ValueKind == JsonValueKind.Number && time.TryGetDouble(out seconds));
        }
    }
}
