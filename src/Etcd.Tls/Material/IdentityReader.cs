using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Cryptography;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Foundation.Logging;
using Etcd.Pki.Errors;
using Etcd.Pki.Inspection;
using Etcd.Pki.Keys;
using Etcd.Pki.Names;
using Etcd.Pki.Pem;

namespace Etcd.Tls.Material;

/// <summary>What a certificate of our own is used for: one or both.</summary>
[Flags]
internal enum OwnUse
{
    None = 0,
    Serve = 1,
    Dial = 2,
}

/// <summary>Reads a certificate and its key, with Go's texts for what is wrong.</summary>
/// <remarks>A certificate that verifying callers would reject is used with a warning: this machine's clock may be wrong, and callers may
/// check something else or nothing. The exception is a replacement that has expired or lacks a usage, while the one in use is sound. Not
/// thread-safe.</remarks>
/// <param name="certFile">The certificate's file and the flag that named it.</param>
/// <param name="keyFile">The key's file and the flag that named it.</param>
/// <param name="use">What the other side will demand of it.</param>
internal sealed class IdentityReader(
    NamedFile certFile, NamedFile keyFile, OwnUse use, TimeProvider clock, Logger? log = null, KeyProtection? protection = null)
{
    private const string WrongUsage = "x509: certificate specifies an incompatible key usage";
    private const string UnreadableKey = "tls: failed to parse private key";

    private readonly KeyProtection _protection = protection ?? KeyProtection.None;
    private X509Certificate2? _inUse;

    /// <exception cref="TlsConfigException">The files are not a usable pair.</exception>
    public Identity Read()
    {
        var warnings = new List<TlsConfigException>();
        List<X509Certificate2> chain = ReadChain(warnings);
        string keyPem = keyFile.ReadText();
        using PrivateKey key = ReadKey(Decrypt(keyPem));
        X509Certificate2 leaf = chain[0];
        if (!key.Matches(leaf.PublicKey))
            throw Mismatch(key, leaf);
        if (LastingFault(leaf) is { } fault)
            warnings.Add(_inUse is not null && LastingFault(_inUse) is null ? throw fault : fault);
        warnings.AddRange(new[] { NotYetValid(leaf), MissingNames(leaf) }.OfType<TlsConfigException>());
        var identity = new Identity(leaf, [.. chain.Skip(1)], key);
        if (SystemCryptography.Current.KeyStorage != TlsKeyStorage.Memory)
            StoreKey(identity);
        foreach (TlsConfigException warning in warnings)
            log?.Warn("using a certificate that the other side may reject", LogField.Error(warning), ("cure", warning.Cure));
        if (_protection.PasswordPath.Length > 0 && !KeyProtection.IsEncrypted(keyPem))
            log?.Warn($"--{KeyProtection.Flag} is set, but this key is not encrypted", ("path", keyFile.Path));
        _inUse = leaf;
        return identity;
    }

    /// <summary>A key store can fail. That must show when the files are read, and not in each handshake.</summary>
    private void StoreKey(Identity identity)
    {
        try
        {
            _ = identity.Context;
        }
        catch (CryptographicException rejected)
        {
            throw keyFile.Refuse($"tls: {SystemCryptography.Current.Name} cannot use the private key", rejected.Message);
        }
    }

    private List<X509Certificate2> ReadChain(List<TlsConfigException> warnings)
    {
        string text = certFile.ReadText();
        IReadOnlyList<PemBlock> blocks = PemBlock.ReadAll(text);
        string[] labels = [.. blocks.Select(static block => block.Label)];
        if (labels.Length == 0)
            throw certFile.Refuse("tls: failed to find any PEM data in certificate input", "must begin with -----BEGIN CERTIFICATE-----");
        if (!labels.Contains("CERTIFICATE"))
        {
            throw labels is [var only] && only.EndsWith("PRIVATE KEY", StringComparison.Ordinal)
                ? certFile.Refuse(
                    "tls: failed to find certificate PEM data in certificate input, but did find a private key; PEM inputs may have been switched",
                    $"holds a key: swap it with the file of {keyFile.Flag}")
                : certFile.Refuse(
                    $"tls: failed to find \"CERTIFICATE\" PEM block in certificate input after skipping PEM blocks of the following types: [{string.Join(' ', labels)}]",
                    "must hold a certificate");
        }
        var chain = new List<X509Certificate2>();
        foreach (PemBlock block in blocks.Where(static block => block.Label == "CERTIFICATE"))
        {
            try
            {
                chain.Add(CertificateReader.ReadDer(block.Bytes));
            }
            catch (PkiException broken)
            {
                TlsConfigException fault = certFile.Refuse("x509: malformed certificate", $"{broken.Message}; copy the certificate again");
                // Go parses only the first certificate when it starts.
                warnings.Add(chain.Count == 0 || _inUse is not null ? throw fault : fault);
            }
        }
        return chain;
    }

    private string Decrypt(string text)
    {
        try
        {
            return _protection.Decrypt(text, keyFile.Path);
        }
        catch (CryptographicException locked)
        {
            throw keyFile.Refuse(UnreadableKey, locked.Message);
        }
    }

    private PrivateKey ReadKey(string text)
    {
        string[] labels = [.. PemBlock.ReadAll(text).Select(static block => block.Label)];
        if (labels.Length == 0)
            throw keyFile.Refuse("tls: failed to find any PEM data in key input", "must begin with -----BEGIN … PRIVATE KEY-----");
        if (!labels.Any(static label => label.EndsWith("PRIVATE KEY", StringComparison.Ordinal)))
        {
            throw labels is ["CERTIFICATE", ..]
                ? keyFile.Refuse("tls: found a certificate rather than a key in the PEM for the private key", $"holds a certificate: swap it with the file of {certFile.Flag}")
                : keyFile.Refuse(
                    $"tls: failed to find PEM block with type ending in \"PRIVATE KEY\" in key input after skipping PEM blocks of the following types: [{string.Join(' ', labels)}]",
                    "must hold the certificate's private key");
        }
        try
        {
            return PrivateKeyReader.Read(text);
        }
        catch (PkiException broken)
        {
            throw keyFile.Refuse(UnreadableKey, broken.Cure ?? broken.Message);
        }
    }

    private TlsConfigException Mismatch(PrivateKey key, X509Certificate2 leaf)
    {
        bool isSameKind = PublicKey.CreateFromSubjectPublicKeyInfo(key.ExportPublicKey(), out _).Oid.Value == leaf.PublicKey.Oid.Value;
        return keyFile.Refuse(
            isSameKind ? "tls: private key does not match public key" : "tls: private key type does not match public key type",
            $"is not the key of {certFile.Path} (subject {SubjectName.FromDer(leaf.SubjectName)}): name the key that was made together with that certificate, or issue the certificate again for this key");
    }

    /// <summary>A fault that does not go away with time; null if there is none.</summary>
    private TlsConfigException? LastingFault(X509Certificate2 leaf)
    {
        DateTime now = clock.GetUtcNow().UtcDateTime;
        if (now > leaf.NotAfter.ToUniversalTime())
        {
            return certFile.Refuse(
                CertificateDates.Problem(leaf, now)!,
                $"field notAfter is {CertificateDates.Format(leaf.NotAfter)}: issue the certificate again, for example with etcdctl pki "
                + "or cfssl gencert");
        }
        string usages = $"field extendedKeyUsage is {KeyUsages.Describe(leaf)}";
        if (use.HasFlag(OwnUse.Serve) && !KeyUsages.Allow(leaf, KeyUsages.ServerAuth))
            return certFile.Refuse(WrongUsage, $"{usages} and lacks serverAuth: issue it again with the usage \"server auth\"");
        return use.HasFlag(OwnUse.Dial) && !KeyUsages.Allow(leaf, KeyUsages.ClientAuth)
            ? certFile.Refuse(
                WrongUsage,
                $"{usages} and lacks clientAuth, which members that demand client certificates look for: issue it again with the usages "
                + "\"server auth\" and \"client auth\", or name a second pair with --peer-client-cert-file and --peer-client-key-file")
            : null;
    }

    private TlsConfigException? NotYetValid(X509Certificate2 leaf)
    {
        DateTime now = clock.GetUtcNow().UtcDateTime;
        return now < leaf.NotBefore.ToUniversalTime()
            ? certFile.Refuse(
                CertificateDates.Problem(leaf, now)!,
                $"field notBefore is {CertificateDates.Format(leaf.NotBefore)}: set this machine's clock if it is wrong, or wait")
            : null;
    }

    private TlsConfigException? MissingNames(X509Certificate2 leaf)
    {
        AlternativeNames names = AlternativeNames.Of(leaf);
        if (!use.HasFlag(OwnUse.Serve) || names.Addresses.Count > 0 || names.Dns.Count > 0)
            return null;
        return certFile.Refuse(
            "x509: certificate relies on legacy Common Name field, use SANs instead",
            "field subjectAltName has no address or DNS name, which clients that check the host name need: issue it again with the "
            + "addresses and names under which this member is reached (cfssl: \"hosts\")");
    }
}
