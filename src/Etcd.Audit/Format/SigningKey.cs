using System.Security.Cryptography;
using Etcd.Cryptography;

namespace Etcd.Audit.Format;

/// <summary>Signs checkpoints with Ed25519 (docs/formats/audit.md#checkpoints).</summary>
internal sealed class SigningKey : IDisposable
{
    private const string Label = "PRIVATE KEY";

    private readonly Ed25519Key _key;

    private SigningKey(ReadOnlySpan<byte> seed)
    {
        _key = Ed25519Key.FromPrivate(seed);
        PublicKey = Convert.ToHexStringLower(_key.ExportPublic());
    }

    /// <summary>In hex.</summary>
    public string PublicKey { get; }

    /// <summary>What precedes the seed in PKCS #8 (RFC 8410).</summary>
    private static ReadOnlySpan<byte> DerHead => [0x30, 0x2e, 2, 1, 0, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 4, 0x22, 4, 0x20];

    /// <summary>Keeps a signature from being valid for anything else that the same key signs.</summary>
    private static ReadOnlySpan<byte> Context => "etcd audit checkpoint\n"u8;

    public static string NewPem() => PemEncoding.WriteString(Label, [.. DerHead, .. SecureRandom.GetBytes(Ed25519Key.KeyBytes)]) + "\n";

    /// <returns>Null if the text holds no such key.</returns>
    public static SigningKey? FromPem(string pem)
    {
        byte[] der = PemEncoding.TryFind(pem, out PemFields fields) ? Convert.FromBase64String(pem[fields.Base64Data]) : [];
        return der.Length == DerHead.Length + Ed25519Key.KeyBytes && der.AsSpan().StartsWith(DerHead)
            ? new SigningKey(der.AsSpan(DerHead.Length))
            : null;
    }

    public static bool Verify(ReadOnlySpan<byte> publicKey, ReadOnlySpan<byte> signed, ReadOnlySpan<byte> signature)
    {
        using var key = Ed25519Key.FromPublic(publicKey);
        return key.Verify([.. Context, .. signed], signature);
    }

    public byte[] Sign(ReadOnlySpan<byte> signed) => _key.Sign([.. Context, .. signed]);

    public void Dispose() => _key.Dispose();
}
