using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;

namespace Etcd.Encryption;

/// <summary>The random key that a file is encrypted with. Only keys derived from it touch data. Thread-safe.</summary>
public sealed class DataKey
{
    internal const int Bytes = 32;

    private readonly byte[] _secret;
    private readonly Func<int, byte[]> _random;
    private readonly ConcurrentDictionary<string, Cipher> _ciphers = new();

    internal DataKey(byte[] secret, Envelope envelope, Func<int, byte[]> random) =>
        (_secret, Envelope, Header, _random) = (secret, envelope, envelope.Encode(), random);

    public string Id => Envelope.Id;

    public Envelope Envelope { get; }

    /// <summary>The envelope as a file stores it.</summary>
    public ReadOnlyMemory<byte> Header { get; }

    /// <param name="purpose">What was encrypted for one purpose cannot be decrypted for another.</param>
    public Cipher For(string purpose) =>
        _ciphers.GetOrAdd(purpose, static (name, key) => new Cipher(Derive(key._secret, $"cipher {name}"), key._random), this);

    /// <summary>Stands for a name that must be found again and not be readable.</summary>
    public byte[] HashName(ReadOnlySpan<byte> name) => HMACSHA256.HashData(Derive(_secret, "names"), name);

    internal static string IdOf(byte[] secret) => Convert.ToHexStringLower(Derive(secret, "id").AsSpan(0, 8));

    private static byte[] Derive(byte[] secret, string label) =>
        HKDF.Expand(HashAlgorithmName.SHA256, secret, Bytes, Encoding.ASCII.GetBytes($"etcd 1 {label}"));
}
