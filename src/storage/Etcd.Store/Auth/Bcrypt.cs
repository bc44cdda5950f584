using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Etcd.Protocol.Errors;

namespace Etcd.Store.Auth;

/// <summary>The password hash that etcd stores, in the text form of Go's x/crypto/bcrypt.</summary>
/// <remarks><code>
/// $2a$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy
///  |  |  |                     |
///  |  |  22 characters: salt   31 characters: first 23 bytes of the hash
///  |  cost: 2^cost key schedules
///  version: 2, and a letter that says which of the old bugs the writer did not have
/// </code>
/// BCrypt.Net computes it. It reads fewer version letters than Go does, and throws where Go says "wrong password", so both are handled here.</remarks>
public static class Bcrypt
{
    public const int MinCost = 4;
    public const int MaxCost = 31;
    public const int DefaultCost = 10;
    public const int SaltBytes = 16;

    /// <summary>Further bytes of a password do not count, so a longer one must not be set.</summary>
    public const int MaxPasswordBytes = 72;

    private const int TextBytes = 60;
    private const int EncodedSaltBytes = 22;
    private const int HashOffset = TextBytes - 31;
    private const string Alphabet = "./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

    private static readonly EtcdError s_notUtf8 = new(StatusCode.InvalidArgument, "etcdserver: a password must be valid UTF-8");

    /// <summary>Why a password must not be set, because other passwords would match its hash; null if it may be. Decoding turns every byte
    /// that is not UTF-8 into the same character.</summary>
    public static EtcdError? Validate(string password) =>
        password.Contains('\uFFFD', StringComparison.Ordinal) ? s_notUtf8
        : Encoding.UTF8.GetByteCount(password) > MaxPasswordBytes ? EtcdError.PasswordTooLong : null;

    /// <summary>Hashes a password: <c>$2a$cc$</c>, salt, hash; 60 ASCII bytes.</summary>
    /// <param name="cost"><see cref="MinCost"/> to <see cref="MaxCost"/>; each step doubles the work.</param>
    /// <param name="salt">16 bytes that no other password has.</param>
    public static byte[] Hash(string password, int cost, ReadOnlySpan<byte> salt)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(cost, MinCost);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(cost, MaxCost);
        ArgumentOutOfRangeException.ThrowIfNotEqual(salt.Length, SaltBytes);
        return Compute(password, cost, Encode(salt));
    }

    /// <summary>Whether the password belongs to the hash. A malformed hash belongs to no password.</summary>
    public static bool Verify(ReadOnlySpan<byte> hash, string password)
    {
        if (!TryReadHead(hash, out int cost, out ReadOnlySpan<byte> encoded))
            return false;
        string salt = Encoding.ASCII.GetString(encoded[..EncodedSaltBytes]);
        if (salt.AsSpan().ContainsAnyExcept(Alphabet))
            return false;
        // Stored by sharp.5: the hash of a password with replacement characters for its bytes outside UTF-8.
        return CryptographicOperations.FixedTimeEquals(Compute(password, cost, salt).AsSpan(HashOffset), encoded[EncodedSaltBytes..])
            || (!PasswordText.IsUtf8(password) && Verify(hash, Encoding.UTF8.GetString(PasswordText.ToBytes(password))));
    }

    /// <summary>The cost inside a hash; 0 if it is malformed.</summary>
    public static int CostOf(ReadOnlySpan<byte> hash) => TryReadHead(hash, out int cost, out _) ? cost : 0;

    private static byte[] Compute(string password, int cost, string salt)
    {
        string head = $"$2a${cost:D2}${salt}";
        if (PasswordText.IsUtf8(password))
            return Encoding.ASCII.GetBytes(BCrypt.Net.BCrypt.HashPassword(password, head));
        byte[] hash = CryptRaw(new(), [.. PasswordText.ToBytes(password), 0], DecodeBase64(null, salt, SaltBytes), cost);
        return Encoding.ASCII.GetBytes(head + Encode(hash.AsSpan(..^1)));
    }

    // The library's public methods take a password only as text, so bytes need two of its other methods.
    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern byte[] CryptRaw(BCrypt.Net.BCrypt state, ReadOnlySpan<byte> key, ReadOnlySpan<byte> salt, int cost);

    [UnsafeAccessor(UnsafeAccessorKind.StaticMethod)]
    private static extern byte[] DecodeBase64(BCrypt.Net.BCrypt? type, string text, int maxBytes);

    // "$2$cc$..." (no letter) is as old as "$2a$cc$..."; any letter is accepted, as Go does.
    private static bool TryReadHead(ReadOnlySpan<byte> hash, out int cost, out ReadOnlySpan<byte> encoded)
    {
        cost = 0;
        encoded = default;
        if (hash.Length < TextBytes - 1 || hash[0] != '$' || hash[1] != '2')
            return false;
        int at = hash[2] == '$' ? 3 : 4;
        if (hash[at - 1] != '$' || !char.IsAsciiDigit((char)hash[at]) || !char.IsAsciiDigit((char)hash[at + 1]) || hash[at + 2] != '$')
            return false;
        cost = (hash[at] - '0') * 10 + hash[at + 1] - '0';
        encoded = hash[(at + 3)..];
        return cost is >= MinCost and <= MaxCost && encoded.Length > EncodedSaltBytes;
    }

    // Base64 with bcrypt's own alphabet and without padding.
    private static string Encode(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder();
        uint bits = 0;
        int count = 0;
        foreach (byte b in bytes)
        {
            bits = bits << 8 | b;
            for (count += 8; count >= 6; count -= 6)
                text.Append(Alphabet[(int)(bits >> (count - 6) & 63)]);
        }
        if (count > 0)
            text.Append(Alphabet[(int)(bits << (6 - count) & 63)]);
        return text.ToString();
    }
}
