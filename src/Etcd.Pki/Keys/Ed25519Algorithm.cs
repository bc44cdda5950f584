using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Cryptography;
using Etcd.Pki.Errors;

namespace Etcd.Pki.Keys;

/// <summary>An Ed25519 private key of OpenSSL's, in the shape of the framework's keys.</summary>
internal sealed class Ed25519Algorithm : AsymmetricAlgorithm
{
    private readonly byte[] _seed;
    private readonly Ed25519Key _key;

    /// <exception cref="PkiException">This machine has no OpenSSL 3.</exception>
    public Ed25519Algorithm(byte[] seed)
    {
        _seed = seed;
        KeySizeValue = Ed25519Key.KeyBytes * 8;
        try
        {
            _key = Ed25519Key.FromPrivate(seed);
        }
        catch (CryptographicException)
        {
            throw new PkiException(PkiErrorCategory.PrivateKey, PkiReason.Unavailable)
                .WithCure(SystemCryptography.Current.Ed25519KeyProblem);
        }
    }

    public ReadOnlySpan<byte> Seed => _seed;

    /// <exception cref="PkiException">This system has no Ed25519. False would report a good signature as forged.</exception>
    public static bool Verify(PublicKey publicKey, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature)
    {
        if (publicKey.Oid.Value != Ed25519Encoding.Oid)
            return false;
        if (!SystemCryptography.Current.UsesOpenSsl)
            throw new PkiException("cannot verify an Ed25519 signature", SystemCryptography.Current.Ed25519KeyProblem);
        try
        {
            using var key = Ed25519Key.FromPublic(publicKey.EncodedKeyValue.RawData);
            return key.Verify(data, signature);
        }
        catch (CryptographicException)
        {
            return false;
        }
    }

    public byte[] Sign(ReadOnlySpan<byte> data) => _key.Sign(data);

    public X509SignatureGenerator CreateSignatureGenerator() => new Generator(this);

    public override byte[] ExportPkcs8PrivateKey() => Ed25519Encoding.WritePkcs8(_seed);

    public override byte[] ExportSubjectPublicKeyInfo() => Ed25519Encoding.WriteSubjectPublicKeyInfo(_key.ExportPublic());

    protected override void Dispose(bool disposing)
    {
        _key.Dispose();
        CryptographicOperations.ZeroMemory(_seed);
        base.Dispose(disposing);
    }

    /// <summary>Ed25519 signs the data itself, so the hash that is asked for does not matter.</summary>
    private sealed class Generator(Ed25519Algorithm key) : X509SignatureGenerator
    {
        public override byte[] GetSignatureAlgorithmIdentifier(HashAlgorithmName hashAlgorithm) => Ed25519Encoding.Algorithm.ToArray();

        public override byte[] SignData(byte[] data, HashAlgorithmName hashAlgorithm) => key.Sign(data);

        protected override PublicKey BuildPublicKey() => PublicKey.CreateFromSubjectPublicKeyInfo(key.ExportSubjectPublicKeyInfo(), out _);
    }
}
