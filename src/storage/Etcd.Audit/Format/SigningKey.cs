using System.Security.Cryptography;
using Etcd.Cryptography;

namespace Etcd.Audit.Format;

/// <summary>Signs checkpoints with Ed25519 (docs/formats/audit.md#checkpoints).</summary>
internal sealed class SigningKey : IDisposable
{
    private const string Label = "PRIVATE KEY";

    private readonly OpenSslKey _key;

    private SigningKey(OpenSslKey key) => (_key, PublicKey) = (key, Convert.ToHexStringLower(Ed25519Key.PublicBytesOf(key)));

    /// <summary>In hex.</summary>
    public string PublicKey { get; }

    /// <summary>Keeps a signature from being valid for anything else that the same key signs.</summary>
    private static ReadOnlySpan<byte> Context => "etcd audit checkpoint\n"u8;

    public static string NewPem()
    {
        using var key = OpenSslKey.Generate(OpenSslAlgorithm.Ed25519);
        return PemEncoding.WriteString(Label, key.ExportPkcs8PrivateKey()) + "\n";
    }

    /// <returns>Null if the text holds no such key.</returns>
    public static SigningKey? FromPem(string pem) => Ed25519Key.FindPrivate(pem) is { } key ? new SigningKey(key) : null;

    public static bool Verify(ReadOnlySpan<byte> publicKey, ReadOnlySpan<byte> signed, ReadOnlySpan<byte> signature)
    {
        using OpenSslKey key = Ed25519Key.FromPublic(publicKey);
        return key.Verify([.. Context, .. signed], signature);
    }

    public byte[] Sign(ReadOnlySpan<byte> signed) => _key.Sign([.. Context, .. signed]);

    public void Dispose() => _key.Dispose();
}
