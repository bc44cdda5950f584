using System.Security.Cryptography;

namespace Etcd.Cryptography;

/// <summary>Ed25519 keys (RFC 8032) as the 32 bytes that audit logs and tokens use.</summary>
public static class Ed25519Key
{
    /// <summary>Bytes of a private key (the seed) and of a public key.</summary>
    public const int KeyBytes = 32;

    public const int SignatureBytes = 64;

    public static bool IsSupported => OpenSslAlgorithm.Ed25519.IsSupported;

    /// <summary>Why <see cref="IsSupported"/> is false.</summary>
    public static string Unsupported => OpenSslLibrary.IsPresent ? SystemCryptography.Current.Ed25519Problem : OpenSslLibrary.Problem;

    /// <summary>What precedes the key in its SubjectPublicKeyInfo (RFC 8410).</summary>
    private static byte[] PublicPrefix => [0x30, 0x2a, .. OpenSslAlgorithm.Ed25519.Identifier.Span, 0x03, 0x21, 0x00];

    /// <returns>Null if the PEM text has no plain key of this kind.</returns>
    /// <exception cref="UnsupportedKeyException">This machine has no Ed25519.</exception>
    public static OpenSslKey? FindPrivate(string pem)
    {
        OpenSslAlgorithm.Ed25519.RequireSupport();
        try
        {
            AsymmetricAlgorithm? key =
                PrivateKeys.FindIn(PemItem.ReadAll(PemItem.Tidy(pem))) is { } block ? PrivateKeys.Read(block.Bytes) : null;
            if (key is OpenSslKey { Algorithm.IsMlDsa: false } found)
                return found;
            key?.Dispose();
            return null;
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    /// <returns>Null if the first block of the PEM text is not a public key of this kind.</returns>
    /// <exception cref="UnsupportedKeyException">This machine has no Ed25519.</exception>
    public static OpenSslKey? FindPublic(string pem) =>
        PemItem.ReadAll(pem) is [{ Bytes: { Length: > KeyBytes } info }, ..] && info.AsSpan(..^KeyBytes).SequenceEqual(PublicPrefix)
            ? OpenSslKey.FromPublic(OpenSslAlgorithm.Ed25519, info)
            : null;

    /// <exception cref="CryptographicException">Not 32 bytes, or this machine has no Ed25519.</exception>
    public static OpenSslKey FromPublic(ReadOnlySpan<byte> publicKey) =>
        OpenSslKey.FromPublic(OpenSslAlgorithm.Ed25519, [.. PublicPrefix, .. publicKey]);

    public static byte[] PublicBytesOf(OpenSslKey key) => key.ExportSubjectPublicKeyInfo()[^KeyBytes..];
}
