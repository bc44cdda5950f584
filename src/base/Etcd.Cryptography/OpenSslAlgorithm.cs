using System.Formats.Asn1;
using System.Security.Cryptography;

namespace Etcd.Cryptography;

/// <summary>A signature algorithm that we take from the system's OpenSSL: Ed25519, which .NET lacks, or a size of ML-DSA.</summary>
/// <remarks>All of them sign the message itself, make a key from a seed of 32 bytes, and have one object identifier, without parameters,
/// for the key and the signature (RFC 8410, RFC 9881).</remarks>
public sealed class OpenSslAlgorithm
{
    public const int SeedBytes = 32;

    private readonly Lazy<bool> _isSupported;

    private OpenSslAlgorithm(string name, string oid, int size)
    {
        (Name, Oid, Size) = (name, oid, size);
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
            writer.WriteObjectIdentifier(oid);
        Identifier = writer.Encode();
        _isSupported = new(() => OpenSslKey.CanSign(this));
    }

    public static OpenSslAlgorithm Ed25519 { get; } = new("Ed25519", "1.3.101.112", 256);

    /// <summary>The parameter sets of FIPS 204.</summary>
    public static IReadOnlyList<OpenSslAlgorithm> MlDsaSizes { get; } =
    [
        new("ML-DSA-44", "2.16.840.1.101.3.4.3.17", 44),
        new("ML-DSA-65", "2.16.840.1.101.3.4.3.18", 65),
        new("ML-DSA-87", "2.16.840.1.101.3.4.3.19", 87),
    ];

    public string Name { get; }

    public string Oid { get; }

    /// <summary>The bits of an Ed25519 key, or the number in the name of ML-DSA.</summary>
    public int Size { get; }

    /// <summary>The AlgorithmIdentifier in DER.</summary>
    public ReadOnlyMemory<byte> Identifier { get; }

    public bool IsMlDsa => this != Ed25519;

    public bool IsSupported => _isSupported.Value;

    /// <summary>Why <see cref="IsSupported"/> is false, and what to do.</summary>
    public string Problem => IsMlDsa ? MlDsa.Problem : SystemCryptography.Current.Ed25519KeyProblem;

    /// <returns>Null for any other algorithm.</returns>
    public static OpenSslAlgorithm? Find(string? oid) => oid == Ed25519.Oid ? Ed25519 : MlDsaSizes.FirstOrDefault(size => size.Oid == oid);

    /// <exception cref="UnsupportedKeyException">This machine lacks the algorithm.</exception>
    internal void RequireSupport()
    {
        if (!IsSupported)
            throw new UnsupportedKeyException(Problem);
    }

    /// <summary>The privateKey field of PKCS#8 for a seed. Go reads no other form of an ML-DSA key.</summary>
    internal byte[] EncodeSeed(ReadOnlySpan<byte> seed) => [IsMlDsa ? (byte)0x80 : (byte)0x04, (byte)seed.Length, .. seed];
}

/// <summary>A key is sound, but this machine lacks its algorithm. The message has the fix.</summary>
public sealed class UnsupportedKeyException(string message) : CryptographicException(message);
