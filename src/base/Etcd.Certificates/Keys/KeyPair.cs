using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Files;
using Etcd.Certificates.Names;
using Etcd.Cryptography;
using Etcd.Cryptography.EncryptedKeys;

namespace Etcd.Certificates.Keys;

/// <summary>What one side of a TLS connection shows of itself: the certificates of a file, in its order, and the key of the first.
/// </summary>
/// <remarks>Immutable. A handshake keeps the pair that it began with, so nothing here is disposed by hand.</remarks>
public sealed class KeyPair
{
    private const string UnreadableKey = "tls: failed to parse private key";

    private readonly byte[] _keyDer;
    private readonly Lazy<SslStreamCertificateContext> _context;

    private KeyPair(List<X509Certificate2> chain, AsymmetricAlgorithm key, byte[] der, PemFile keyFile, TlsKeys keys)
    {
        (Certificate, Intermediates, _keyDer) = (chain[0], chain[1..], Rewrite(key, der));
        _context = new(() =>
        {
            try
            {
                return TlsContexts.Create(Certificate, Intermediates, key, keys);
            }
            catch (CryptographicException rejected)
            {
                throw keyFile.Reject($"tls: {SystemCryptography.Current.Name} cannot use the private key", rejected.Message);
            }
        });
    }

    public X509Certificate2 Certificate { get; }

    public IReadOnlyList<X509Certificate2> Intermediates { get; }

    /// <summary>Set if a later certificate of the file is damaged, and is left out. Go reads only the first when it starts.</summary>
    public UnusableFileException? Damage { get; private init; }

    /// <summary>PKCS#8 or PKCS#1, in the clear.</summary>
    public ReadOnlySpan<byte> KeyDer => _keyDer;

    /// <summary>For the framework's TLS.</summary>
    /// <exception cref="UnusableFileException">The system's key store rejects the key.</exception>
    public SslStreamCertificateContext Context => _context.Value;

    /// <summary>Reads two files, or one file twice, as Go's <c>tls.X509KeyPair</c> does.</summary>
    /// <param name="protection">Opens an encrypted or sealed key.</param>
    /// <exception cref="UnusableFileException">The files are not a usable pair.</exception>
    public static KeyPair Read(PemFile certificateFile, PemFile keyFile, KeyProtection protection) =>
        Read(certificateFile, keyFile, protection, TlsKeys.Shared);

    /// <summary>Reads only the certificates of a pair.</summary>
    /// <param name="keyFile">Is only named in errors.</param>
    /// <param name="damage">See <see cref="Damage"/>.</param>
    /// <exception cref="UnusableFileException">The file does not begin with a certificate.</exception>
    public static IReadOnlyList<X509Certificate2> ReadChain(PemFile certificateFile, PemFile keyFile, out UnusableFileException? damage)
    {
        var chain = new List<X509Certificate2>();
        damage = null;
        foreach (PemItem block in FindCertificates(certificateFile, keyFile))
        {
            if (CertificateFiles.TryLoad(block.Bytes, out X509Certificate2? certificate))
            {
                chain.Add(certificate);
                continue;
            }
            damage = certificateFile.Reject(CertificateFiles.Malformed, "contains a block that is not a certificate: copy the file again");
            if (chain.Count == 0)
                throw damage;
        }
        return chain;
    }

    internal static KeyPair Read(PemFile certificateFile, PemFile keyFile, KeyProtection protection, TlsKeys keys)
    {
        List<X509Certificate2> chain = [.. ReadChain(certificateFile, keyFile, out UnusableFileException? damage)];
        AsymmetricAlgorithm key = ReadKey(keyFile, certificateFile, protection, out byte[] der);
        if (PrivateKeys.Matches(key, chain[0].PublicKey))
            return new KeyPair(chain, key, der, keyFile, keys) { Damage = damage };
        using (key)
        {
            throw keyFile.Reject(
                PrivateKeys.PublicKeyOf(key).Oid.Value == chain[0].PublicKey.Oid.Value
                    ? "tls: private key does not match public key"
                    : "tls: private key type does not match public key type",
                $"is not the key of {certificateFile.Path} (subject {DistinguishedNames.Format(chain[0].SubjectName.RawData)}): name the key "
                + "that was made together with that certificate, or issue the certificate again for this key");
        }
    }

    /// <summary>OpenSSL reads fewer forms than Go. .NET cannot write an RSA key with more than two primes, which stays as it is.</summary>
    private static byte[] Rewrite(AsymmetricAlgorithm key, byte[] der)
    {
        try
        {
            return key.ExportPkcs8PrivateKey();
        }
        catch (CryptographicException) when (key is RSA)
        {
            return der;
        }
    }

    private static PemItem[] FindCertificates(PemFile file, PemFile keyFile)
    {
        IReadOnlyList<PemItem> blocks = PemItem.ReadAll(file.Text);
        if (blocks.Where(static block => block.Label == "CERTIFICATE").ToArray() is [_, ..] certificates)
            return certificates;
        throw blocks switch
        {
            [] => file.Reject(CertificateFiles.NoPem, "must begin with -----BEGIN CERTIFICATE-----"),
            [_] when PrivateKeys.FindIn(blocks) is not null => file.Reject(
                "tls: failed to find certificate PEM data in certificate input, but did find a private key; PEM inputs may have been switched",
                $"holds a key: swap it with the file of {keyFile.Setting}"),
            _ => file.Reject(
                $"tls: failed to find \"CERTIFICATE\" PEM block in certificate input {Skipped(blocks)}", "must hold a certificate"),
        };
    }

    private static AsymmetricAlgorithm ReadKey(PemFile file, PemFile certificateFile, KeyProtection protection, out byte[] der)
    {
        IReadOnlyList<PemItem> blocks;
        try
        {
            blocks = PemItem.ReadAll(protection.Decrypt(file.Text, file.Path));
        }
        catch (CryptographicException locked)
        {
            throw file.Reject(UnreadableKey, locked.Message);
        }
        PemItem block = PrivateKeys.FindIn(blocks) ?? throw (blocks switch
        {
            [] => file.Reject("tls: failed to find any PEM data in key input", "must begin with -----BEGIN … PRIVATE KEY-----"),
            [{ Label: "CERTIFICATE" }, ..] => file.Reject(
                "tls: found a certificate rather than a key in the PEM for the private key",
                $"holds a certificate: swap it with the file of {certificateFile.Setting}"),
            _ => file.Reject(
                $"tls: failed to find PEM block with type ending in \"PRIVATE KEY\" in key input {Skipped(blocks)}",
                "must hold the certificate's private key"),
        });
        try
        {
            return PrivateKeys.Read(der = block.Bytes);
        }
        catch (CryptographicException unreadable)
        {
            throw file.Reject(UnreadableKey, $"cannot be used: {unreadable.Message}");
        }
    }

    private static string Skipped(IEnumerable<PemItem> blocks) =>
        $"after skipping PEM blocks of the following types: [{string.Join(' ', blocks.Select(static block => block.Label))}]";
}
