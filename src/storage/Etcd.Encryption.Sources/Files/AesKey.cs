using System.Security.Cryptography;
using Etcd.Cryptography;

namespace Etcd.Encryption.Sources.Files;

/// <summary>32 random bytes. A wrapped key is <c>nonce (12) | ciphertext | tag (16)</c> of AES-256-GCM.</summary>
internal sealed class AesKey(byte[] secret) : IFileKey
{
    public const int Bytes = 32;

    private const int NonceBytes = 12, TagBytes = 16;

    public string Name => "aes256:" + Convert.ToHexStringLower(Derive("etcd 1 key name"u8).AsSpan(0, 8));

    /// <summary>The key itself, as a line of a key file.</summary>
    public string Hex => Convert.ToHexStringLower(secret);

    public byte[] Wrap(byte[] dataKey)
    {
        byte[] wrapped = [.. SecureRandom.GetBytes(NonceBytes), .. new byte[dataKey.Length + TagBytes]];
        using AesGcm aes = NewCipher();
        aes.Encrypt(wrapped.AsSpan(..NonceBytes), dataKey, wrapped.AsSpan(NonceBytes..^TagBytes), wrapped.AsSpan(^TagBytes..));
        return wrapped;
    }

    public byte[]? TryUnwrap(byte[] wrapped)
    {
        if (wrapped.Length < NonceBytes + TagBytes)
            return null;
        byte[] dataKey = new byte[wrapped.Length - NonceBytes - TagBytes];
        using AesGcm aes = NewCipher();
        try
        {
            aes.Decrypt(wrapped.AsSpan(..NonceBytes), wrapped.AsSpan(NonceBytes..^TagBytes), wrapped.AsSpan(^TagBytes..), dataKey);
            return dataKey;
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
    }

    private AesGcm NewCipher() => new(Derive("etcd 1 key wrap"u8), TagBytes);

    private byte[] Derive(ReadOnlySpan<byte> label) => HKDF.DeriveKey(HashAlgorithmName.SHA256, secret, Bytes, salt: [], label.ToArray());
}
