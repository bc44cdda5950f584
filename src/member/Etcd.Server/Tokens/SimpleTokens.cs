using System.Collections.Concurrent;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Etcd.Cryptography;
using Etcd.Protocol.Errors;

namespace Etcd.Server.Tokens;

/// <summary><c>--auth-token simple</c>: a token is 16 random letters, a dot and the log index of its login. Each member keeps the
/// tokens in memory; one that is not used for the TTL expires.</summary>
/// <remarks>Thread-safe. Tokens exist only while authentication is on.</remarks>
/// <param name="ttl">Zero or less: etcd's default.</param>
/// <param name="maxBytes">Of all tokens. Beyond that, the users with most lose those that have been idle longest, and log in again.</param>
internal sealed class SimpleTokens(TimeProvider clock, TimeSpan ttl, long maxBytes = long.MaxValue) : TokenProvider
{
    private const int PrefixLength = 16, TokenBytes = 256;
    private const string Letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    private const string SessionMark = "session-";
    private static readonly TimeSpan s_defaultTtl = TimeSpan.FromSeconds(300);

    private readonly TimeSpan _ttl = ttl > TimeSpan.Zero ? ttl : s_defaultTtl;

    // Read by every request, changed by log-ins.
    private readonly ConcurrentDictionary<string, Use> _tokens = new(StringComparer.Ordinal);

    // Guards the switch: no token may be added while Disable or InvalidateUser runs.
    private readonly Lock _lock = new();
    private bool _enabled;

    public override long Bytes => (long)_tokens.Count * TokenBytes;

    /// <summary>The random half of a new token.</summary>
    public static string NewPrefix() => SecureRandom.GetText(Letters, PrefixLength);

    /// <summary>The same for a session, which is a token that a log-out can end.</summary>
    public static string NewSessionPrefix() => SessionMark + NewPrefix();

    public static bool IsSession(string token) => token.StartsWith(SessionMark, StringComparison.Ordinal);

    /// <returns>Null if the token does not end in an index.</returns>
    public static ulong? IndexOf(string token) => token.LastIndexOf('.') is >= 0 and var dot
        && ulong.TryParse(token.AsSpan(dot + 1), NumberStyles.None, CultureInfo.InvariantCulture, out ulong index) ? index : null;

    /// <summary>A token as Go's etcd spells it from 3.5 on, with the index of the entry before the login.</summary>
    public static string AsGoSpellsIt(string token) => WithIndex(token, IndexOf(token) - 1);

    public override ITokenDirectory CreateDirectory(AppliedLogins logins) => new TokenDirectory(this, logins, clock);

    public override EtcdError? Assign(string userName, string simpleToken, ulong index, ulong authRevision, out string token)
    {
        token = $"{simpleToken}.{index}";
        lock (_lock)
        {
            if (_enabled)
                _tokens[token] = new Use(userName, clock.GetTimestamp());
        }
        return null;
    }

    public override void InvalidateUser(string userName)
    {
        lock (_lock)
        {
            foreach ((string token, Use use) in _tokens)
            {
                if (use.UserName == userName)
                    _tokens.TryRemove(token, out _);
            }
        }
    }

    public override string? FindSessionDigest(string token) => IsSession(token) ? DigestOf(token) : null;

    public override void EndSession(string digest) => End(token => IsSession(token) && DigestOf(token) == digest);

    public override void EndSessions() => End(IsSession);

    public override void Enable()
    {
        lock (_lock)
            _enabled = true;
    }

    public override void Disable()
    {
        lock (_lock)
        {
            _enabled = false;
            _tokens.Clear();
        }
    }

    /// <summary>The user of a token, whose life is extended by this use; null if it is unknown or was idle for too long.</summary>
    public string? Find(string token)
    {
        if (!_tokens.TryGetValue(token, out Use? use))
            return null;
        long now = clock.GetTimestamp();
        if (IsExpired(use, now))
        {
            _tokens.TryRemove(token, out _);
            return null;
        }
        use.At = now;
        return use.UserName;
    }

    /// <summary>As <see cref="Find"/>, also for Go's spelling.</summary>
    public string? FindInEitherSpelling(string token) => Find(token) ?? Find(WithIndex(token, IndexOf(token) + 1));

    public override void Sweep()
    {
        long now = clock.GetTimestamp();
        foreach ((string token, Use use) in _tokens)
        {
            if (IsExpired(use, now))
                _tokens.TryRemove(token, out _);
        }
        // A quarter more than needed, so that the next log-ins do not start this again.
        if (_tokens.Count is var count && count > maxBytes / TokenBytes)
            Forget(count - (int)(maxBytes / TokenBytes / 4 * 3));
    }

    private static string WithIndex(string token, ulong? index) => index is null ? token : $"{token[..token.LastIndexOf('.')]}.{index}";

    private static string DigestOf(string token) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token.Split('.')[0])));

    private void End(Func<string, bool> isChosen)
    {
        foreach (string token in _tokens.Keys.Where(isChosen))
            _tokens.TryRemove(token, out _);
    }

    private void Forget(int count)
    {
        // A token's place is the number of its user's tokens that were used more recently.
        IEnumerable<string> doomed = _tokens.GroupBy(static token => token.Value.UserName)
            .SelectMany(static ofUser => ofUser.OrderByDescending(static token => token.Value.At).Select(static (token, place) => (token.Key, Place: place)))
            .OrderByDescending(static token => token.Place).Take(count).Select(static token => token.Key);
        foreach (string token in doomed)
            _tokens.TryRemove(token, out _);
    }

    private bool IsExpired(Use use, long now) => clock.GetElapsedTime(use.At, now) > _ttl;

    private sealed class Use(string userName, long at)
    {
        private long _at = at;

        public string UserName { get; } = userName;

        /// <summary>Timestamp of the last use. Of two uses at a time either may win.</summary>
        public long At
        {
            get => Volatile.Read(ref _at);
            set => Volatile.Write(ref _at, value);
        }
    }
}
