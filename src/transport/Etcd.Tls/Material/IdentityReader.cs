using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Names;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Foundation.Logging;

namespace Etcd.Tls.Material;

/// <summary>What a certificate of our own is used for: one or both.</summary>
[Flags]
internal enum OwnUse
{
    None = 0,
    Serve = 1,
    Dial = 2,
}

/// <summary>Reads a certificate and its key, and warns of what the other side may reject.</summary>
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

    private readonly KeyProtection _protection = protection ?? KeyProtection.None;
    private X509Certificate2? _inUse;

    public bool AllowsTls13 { get; init; } = true;

    /// <exception cref="TlsConfigException">The files are not a usable pair.</exception>
    public KeyPair Read()
    {
        PemFile certificatePem = certFile.ReadPem(), keyPem = keyFile.ReadPem();
        KeyPair pair = Load(certificatePem, keyPem);
        X509Certificate2 leaf = pair.Certificate;
        var warnings = new List<TlsConfigException>();
        if (pair.Damage is { } damage)
            warnings.Add(_inUse is not null ? throw Convert(damage) : Convert(damage));
        if (LastingFault(leaf) is { } fault)
            warnings.Add(_inUse is not null && LastingFault(_inUse) is null ? throw fault : fault);
        warnings.AddRange(new[] { Skipped(certificatePem), Unreadable(pair), NotYetValid(leaf), MissingNames(leaf), MissingKeyUsage(leaf) }
            .OfType<TlsConfigException>());
        foreach (TlsConfigException warning in warnings)
            log?.Warn("using a certificate that the other side may reject", LogField.Error(warning), ("cure", warning.Fix));
        if (_protection.PasswordPath.Length > 0 && !KeyProtection.IsEncrypted(keyPem.Text))
            log?.Warn($"--{KeyProtection.Flag} is set, but this key is not encrypted", ("path", keyFile.Path));
        _inUse = leaf;
        return pair;
    }

    private KeyPair Load(PemFile certificatePem, PemFile keyPem)
    {
        try
        {
            KeyPair pair = KeyPair.Read(certificatePem, keyPem, _protection);
            if (!AllowsTls13 && OpenSslAlgorithm.Find(pair.Certificate.PublicKey.Oid.Value) is { IsMlDsa: true } algorithm)
            {
                throw certFile.Refuse(
                    $"tls: {algorithm.Name} certificates need TLS 1.3",
                    "has such a key: remove --tls-max-version, or use an ECDSA or RSA key");
            }
            // A key store can fail. That must show when the files are read, and not in each handshake.
            if (SystemCryptography.Current.KeyStorage != TlsKeyStorage.Memory)
                _ = pair.Context;
            return pair;
        }
        catch (UnusableFileException unusable)
        {
            throw Convert(unusable);
        }
    }

    private static TlsConfigException Convert(UnusableFileException unusable) => new(unusable.Error, unusable.Cause);

    private TlsConfigException? MissingKeyUsage(X509Certificate2 leaf) =>
        use.HasFlag(OwnUse.Serve) && leaf.PublicKey.Oid.Value != CertificateSignatures.RsaKey && TlsContexts.LacksUsageForSigning(leaf)
            ? certFile.Refuse(
                WrongUsage,
                "field keyUsage lacks digitalSignature, so TLS 1.2 fails, and so do many clients other than Go's: issue it again with the "
                + "usage \"signing\"")
            : null;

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

    private TlsConfigException? Skipped(PemFile file) => PemItem.DescribeBroken(file.Text) is { } broken
        ? certFile.Refuse("a PEM block is skipped", $"{broken}: {PemItem.BrokenFix}")
        : null;

    private TlsConfigException? Unreadable(KeyPair pair) =>
        new CertificatePool([pair.Certificate, .. pair.Intermediates]).Damage is { } damage
        ? certFile.Refuse(damage, "has a certificate with a field that neither members nor Go's clients read: issue it again")
        : null;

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
