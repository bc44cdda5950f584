using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Cryptography;

namespace Etcd.Certificates.Keys;

/// <summary>A private key that can sign: RSA or ECDSA, in memory or in a token behind the same framework types, Ed25519 or ML-DSA.
/// </summary>
/// <remarks>Owns the key it was given. Not thread-safe: a server guards it or gives each request its own.</remarks>
public sealed class PrivateKey : IDisposable
{
    public PrivateKey(RSA rsa) => Key = rsa;

    public PrivateKey(ECDsa ecdsa) => Key = ecdsa;

    private PrivateKey(AsymmetricAlgorithm key) => Key = key;

    /// <summary><c>rsa</c>, <c>ecdsa</c>, <c>ed25519</c> or <c>ml-dsa</c>.</summary>
    public string Algorithm => Key switch
    {
        RSA => "rsa",
        ECDsa => "ecdsa",
        OpenSslKey { Algorithm.IsMlDsa: true } => KeySpec.MlDsaName,
        _ => "ed25519",
    };

    /// <summary>For ML-DSA, the number of its parameter set.</summary>
    public int Bits => Key.KeySize;

    public AsymmetricAlgorithm Key { get; }

    /// <summary>The hash that cfssl signs with for a key of this kind and size.</summary>
    public HashAlgorithmName SignatureHash => (Algorithm, Bits) switch
    {
        ("rsa", >= 4096) => HashAlgorithmName.SHA512,
        ("rsa", >= 3072) => HashAlgorithmName.SHA384,
        ("rsa", >= 2048) => HashAlgorithmName.SHA256,
        ("ecdsa", 521) or ("ed25519" or KeySpec.MlDsaName, _) => HashAlgorithmName.SHA512,
        ("ecdsa", 384) => HashAlgorithmName.SHA384,
        ("ecdsa", 256) => HashAlgorithmName.SHA256,
        _ => HashAlgorithmName.SHA1,
    };

    /// <summary>Makes a new key.</summary>
    /// <param name="spec">Checked first.</param>
    /// <exception cref="PkiException">2400: the wish is not one we grant.</exception>
    public static PrivateKey Generate(KeySpec spec)
    {
        spec.Check();
        if (spec.FromOpenSsl is { } algorithm)
        {
            return algorithm.IsSupported
                ? new PrivateKey(OpenSslKey.Generate(algorithm))
                : throw new PkiException(PkiErrorCategory.PrivateKey, PkiReason.Unavailable).WithFix(algorithm.Problem);
        }
        if (spec.Algorithm == "rsa")
        {
            if (spec.Bits % 8 != 0)
                throw new PkiException(
                    PkiErrorCategory.PrivateKey, PkiReason.GenerationFailed, "RSA key size is odd", $"key.size {spec.Bits}: write a multiple of 8");
            var rsa = RSA.Create(spec.Bits);
            rsa.ExportParameters(includePrivateParameters: false); // The key is made here and not on first use.
            return new PrivateKey(rsa);
        }
        return new PrivateKey(ECDsa.Create(spec.Bits switch
        {
            256 => ECCurve.NamedCurves.nistP256,
            384 => ECCurve.NamedCurves.nistP384,
            _ => ECCurve.NamedCurves.nistP521,
        }));
    }

    public X509SignatureGenerator CreateSignatureGenerator() => Key switch
    {
        RSA rsa => X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1),
        ECDsa ecdsa => X509SignatureGenerator.CreateForECDsa(ecdsa),
        _ => ((OpenSslKey)Key).CreateSignatureGenerator(),
    };

    /// <summary>The SubjectPublicKeyInfo, DER.</summary>
    public byte[] ExportPublicKey() => Key.ExportSubjectPublicKeyInfo();

    public bool Matches(PublicKey publicKey) => PrivateKeys.Matches(Key, publicKey);

    /// <summary>PEM with a final newline: PKCS#1 for RSA, SEC 1 for EC, PKCS#8 for the others.</summary>
    /// <exception cref="PkiException">2500: the key is in a token that does not give it away.</exception>
    public string ToPem()
    {
        try
        {
            return Key switch
            {
                RSA rsa => PemItem.Write("RSA PRIVATE KEY", rsa.ExportRSAPrivateKey()),
                ECDsa ecdsa => PemItem.Write("EC PRIVATE KEY", ecdsa.ExportECPrivateKey()),
                _ => PemItem.Write("PRIVATE KEY", Key.ExportPkcs8PrivateKey()),
            };
        }
        catch (CryptographicException)
        {
            throw new PkiException(PkiErrorCategory.PrivateKey, PkiReason.Unavailable);
        }
    }

    public static PrivateKey Wrap(AsymmetricAlgorithm key) => new(key);

    /// <summary>For a key that goes to a client: Java reads no other form.</summary>
    public string ToPkcs8Pem() => PemItem.Write("PRIVATE KEY", Key.ExportPkcs8PrivateKey());

    /// <summary>The certificate and its intermediates together with this key, for the framework's TLS; takes every kind of key.</summary>
    /// <exception cref="CryptographicException">This machine cannot use the key for TLS.</exception>
    public SslStreamCertificateContext CreateTlsContext(X509Certificate2 certificate, X509Certificate2Collection intermediates) =>
        TlsContexts.Create(certificate, intermediates, Key);

    /// <summary>Signs with <see cref="SignatureHash"/>: PKCS#1 v1.5 for RSA, a DER sequence for ECDSA. The others take no hash.</summary>
    public byte[] Sign(ReadOnlySpan<byte> data) => Key switch
    {
        RSA rsa => rsa.SignData(data, SignatureHash, RSASignaturePadding.Pkcs1),
        ECDsa ecdsa => ecdsa.SignData(data, SignatureHash, DSASignatureFormat.Rfc3279DerSequence),
        _ => ((OpenSslKey)Key).Sign(data),
    };

    public void Dispose() => Key.Dispose();
}
