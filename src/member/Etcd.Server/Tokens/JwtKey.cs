using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Files;
using Etcd.Cryptography;
using Etcd.Foundation.Files;
using Etcd.Server.Boot;

namespace Etcd.Server.Tokens;

/// <summary>A key and the one method (RFC 7518, 3.1; RFC 8037) that it signs and verifies tokens with. Thread-safe.</summary>
internal sealed class JwtKey
{
    public const string MethodNames = "RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384, ES512, HS256, HS384, HS512, EdDSA";

    private const string NotPem = "invalid key: Key must be a PEM encoded PKCS1 or PKCS8 key";

    private readonly Func<byte[], byte[]>? _sign;
    private readonly Func<byte[], byte[], bool> _verify;

    private JwtKey(string method, Func<byte[], byte[]>? sign, Func<byte[], byte[], bool> verify) => (Method, _sign, _verify) = (method, sign, verify);

    /// <summary>The <c>alg</c> of its tokens.</summary>
    public string Method { get; }

    /// <summary>What is wrong with keys that Go's etcd 3.5 starts with all the same; null if nothing is.</summary>
    public string? Warning { get; private init; }

    /// <summary>Null for a shared secret.</summary>
    public byte[]? PublicKey { get; private init; }

    public bool CanSign => _sign is not null;

    public static bool IsMethod(string name) => MethodNames.Split(", ").Contains(name);

    /// <param name="publicKey">File content: PEM of a public key or certificate; empty if there is none.</param>
    /// <param name="privateKey">File content: PEM of a private key, or the secret itself for HS methods; empty if there is none.</param>
    /// <exception cref="BootException">The keys are missing, unreadable or of the wrong kind.</exception>
    public static JwtKey Open(string method, byte[] publicKey, byte[] privateKey)
    {
        bool needsSecret = method.StartsWith('H');
        if (privateKey.Length == 0 && (needsSecret || publicKey.Length == 0))
            throw new BootException("auth: missing key data", needsSecret ? "--auth-token: give priv-key=FILE, whose bytes are the shared secret" : "--auth-token: give priv-key=FILE, or pub-key=FILE to verify only");
        try
        {
            return method[..2] switch
            {
                "HS" => Secret(method, privateKey),
                "RS" => Rsa(method, RSASignaturePadding.Pkcs1, publicKey, privateKey),
                "PS" => Rsa(method, RSASignaturePadding.Pss, publicKey, privateKey),
                "ES" => Ecdsa(method, publicKey, privateKey),
                _ => EdDsa(method, publicKey, privateKey),
            };
        }
        catch (Exception e) when (e is CryptographicException or AsnContentException)
        {
            throw new BootException("auth: invalid key", $"--auth-token: the key cannot be used with {method}: {e.Message}", cause: e);
        }
    }

    /// <exception cref="InvalidOperationException">Only a public key is there.</exception>
    public byte[] Sign(byte[] text) => (_sign ?? throw new InvalidOperationException("a verify-only key"))(text);

    public bool Verify(byte[] text, byte[] signature) => _verify(text, signature);

    private static HashAlgorithmName HashOf(string method) => new("SHA" + method[2..]);

    private static JwtKey Secret(string method, byte[] secret)
    {
        HashAlgorithmName hash = HashOf(method);
        byte[] Mac(byte[] text) => CryptographicOperations.HmacData(hash, secret, text);
        return new JwtKey(method, Mac, (text, signature) => CryptographicOperations.FixedTimeEquals(Mac(text), signature));
    }

    private static JwtKey Rsa(string method, RSASignaturePadding padding, byte[] publicPem, byte[] privatePem)
    {
        RSA? privateKey = privatePem.Length == 0 ? null : Import<RSA>(privatePem, "RSA private key");
        RSA? publicKey = publicPem.Length == 0 ? null : ImportPublic(RSA.Create(), publicPem, "RSA public key");
        string? warning = Mismatch(publicKey?.ExportSubjectPublicKeyInfo(), privateKey?.ExportSubjectPublicKeyInfo());
        HashAlgorithmName hash = HashOf(method);
        RSA verifier = privateKey ?? publicKey!;
        return new JwtKey(
            method,
            privateKey is null ? null : text => privateKey.SignData(text, hash, padding),
            (text, signature) => verifier.VerifyData(text, signature, hash, padding))
        { Warning = warning, PublicKey = verifier.ExportSubjectPublicKeyInfo() };
    }

    private static JwtKey Ecdsa(string method, byte[] publicPem, byte[] privatePem)
    {
        ECDsa? privateKey = privatePem.Length == 0 ? null : Import<ECDsa>(privatePem, "ECDSA private key");
        ECDsa? publicKey = publicPem.Length == 0 ? null : ImportPublic(ECDsa.Create(), publicPem, "ECDSA public key");
        string? warning = Mismatch(publicKey?.ExportSubjectPublicKeyInfo(), privateKey?.ExportSubjectPublicKeyInfo());
        HashAlgorithmName hash = HashOf(method);
        ECDsa verifier = privateKey ?? publicKey!;
        int bits = method == "ES512" ? 521 : int.Parse(method.AsSpan(2), System.Globalization.CultureInfo.InvariantCulture);
        // etcd starts with such a key and then fails every login.
        if (verifier.KeySize != bits)
        {
            return new JwtKey(method, sign: null, static (_, _) => false)
            {
                Warning = $"key is invalid: {method} needs a key on the curve P-{bits}, this one has {verifier.KeySize} bits; every login fails",
            };
        }
        return new JwtKey(
            method,
            privateKey is null ? null : text => privateKey.SignData(text, hash, DSASignatureFormat.IeeeP1363FixedFieldConcatenation),
            (text, signature) => verifier.VerifyData(text, signature, hash, DSASignatureFormat.IeeeP1363FixedFieldConcatenation))
        { Warning = warning, PublicKey = verifier.ExportSubjectPublicKeyInfo() };
    }

    private static JwtKey EdDsa(string method, byte[] publicPem, byte[] privatePem)
    {
        OpenSslKey? privateKey =
            privatePem.Length == 0 ? null : Ed25519Key.FindPrivate(PemOf(privatePem)) ?? throw WrongKind("Ed25519 private key");
        OpenSslKey? publicKey =
            publicPem.Length == 0 ? null : Ed25519Key.FindPublic(PemOf(publicPem)) ?? throw WrongKind("Ed25519 public key");
        string? warning = Mismatch(publicKey?.ExportSubjectPublicKeyInfo(), privateKey?.ExportSubjectPublicKeyInfo());
        OpenSslKey verifier = privateKey ?? publicKey!;
        return new JwtKey(method, privateKey is null ? null : text => privateKey.Sign(text), (text, signature) => verifier.Verify(text, signature))
        { Warning = warning, PublicKey = Ed25519Key.PublicBytesOf(verifier) };
    }

    /// <summary>As in Go, the bytes decide the form of a key, and not the label of its block.</summary>
    private static TKey Import<TKey>(byte[] pem, string kind)
        where TKey : AsymmetricAlgorithm
    {
        IReadOnlyList<PemItem> blocks = PemItem.ReadAll(PemOf(pem));
        try
        {
            return PrivateKeys.Read((PrivateKeys.FindIn(blocks) ?? blocks[0]).Bytes) as TKey ?? throw WrongKind(kind);
        }
        catch (CryptographicException)
        {
            throw WrongKind(kind);
        }
    }

    /// <summary>Takes a public key, a certificate, or a private key.</summary>
    private static TKey ImportPublic<TKey>(TKey key, byte[] pem, string kind)
        where TKey : AsymmetricAlgorithm
    {
        byte[] der = PemItem.ReadAll(PemOf(pem))[0].Bytes;
        if (CertificateFiles.TryLoad(der, out X509Certificate2? certificate))
            der = certificate.PublicKey.ExportSubjectPublicKeyInfo();
        return Succeeds(() => key.ImportSubjectPublicKeyInfo(der, out _))
            || (key is RSA rsa && Succeeds(() => rsa.ImportRSAPublicKey(der, out _)))
            ? key
            : Import<TKey>(pem, kind);

        static bool Succeeds(Action import)
        {
            try
            {
                import();
                return true;
            }
            catch (CryptographicException)
            {
                return false;
            }
        }
    }

    private static string PemOf(byte[] content)
    {
        string text = PemItem.Tidy(TextFile.DecodePem(content));
        return PemItem.TryRead(text, out _, out _) ? text
            : throw new BootException(NotPem, "--auth-token: pub-key and priv-key are PEM files");
    }

    private static BootException WrongKind(string kind) =>
        new($"key is not a valid {kind}",
            "--auth-token: the key in the file of priv-key or pub-key must fit sign-method, and the key must not be encrypted");

    private static string? Mismatch(byte[]? publicKey, byte[]? ofPrivateKey) =>
        publicKey is not null && ofPrivateKey is not null && !publicKey.AsSpan().SequenceEqual(ofPrivateKey)
            ? "auth: public and private keys don't match; pub-key is ignored and can be left out"
            : null;
}
