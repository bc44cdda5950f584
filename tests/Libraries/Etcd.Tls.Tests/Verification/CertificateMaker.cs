using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Foundation.Platform;

namespace Etcd.Tls.Tests.Verification;

/// <summary>What a certificate that <see cref="CertificateMaker"/> makes has and has not; the defaults make an ordinary one.</summary>
internal sealed record Traits
{
    public string Subject { get; init; } = "leaf";

    /// <summary>Which of the maker's keys it has.</summary>
    public int Key { get; init; }

    /// <summary>Takes the place of <see cref="Key"/>, for a certificate that signs nothing.</summary>
    public PublicKey? PublicKey { get; init; }

    public bool? IsAuthority { get; init; } = false;

    public int? PathLength { get; init; }

    public X509KeyUsageFlags? KeyUsage { get; init; }

    public string[] Usages { get; init; } = [];

    /// <summary>Alternative names: addresses, DNS names, mailboxes and URIs.</summary>
    public string[] Hosts { get; init; } = ["127.0.0.1", "localhost"];

    /// <summary>What it may vouch for: DNS names, networks (<c>10.0.0.0/8</c>), <c>mail:</c> and <c>uri:</c> with a domain; null without the extension.</summary>
    public string[]? Permitted { get; init; }

    public string[] Excluded { get; init; } = [];

    public bool HasKeyIds { get; init; } = true;

    public bool HasUnknownCritical { get; init; }

    /// <summary>As they are.</summary>
    public X509Extension[] MoreExtensions { get; init; } = [];

    public HashAlgorithmName Hash { get; init; } = HashAlgorithmName.SHA256;

    public bool IsPss { get; init; }

    public int StartsInDays { get; init; } = -10;

    public int EndsInDays { get; init; } = 100;
}

/// <summary>Makes certificates with any fault.</summary>
internal sealed class CertificateMaker : IDisposable
{
    public const int LeafKey = 0, RootKey = 1, OtherRootKey = 2, MiddleKey = 3, OtherMiddleKey = 4;

    /// <summary>On curves that Go knows, and on one that it does not.</summary>
    public const int P256Key = 5, P384Key = 6, P521Key = 7, UnknownCurveKey = 8;

    /// <summary>RSA with 1024 bits: the shortest that Go takes.</summary>
    public const int ShortKey = 9;

    // macOS has only NIST's curves, so the test of the last one needs Linux.
    private static readonly string[] s_curves = ["nistP256", "nistP384", "nistP521", Os.IsLinux ? "secp256k1" : "nistP256"];

    private readonly AsymmetricAlgorithm[] _keys =
    [
        .. Enumerable.Range(0, P256Key).Select(static _ => RSA.Create(2048)),
        .. s_curves.Select(static curve => ECDsa.Create(ECCurve.CreateFromFriendlyName(curve))),
        RSA.Create(1024),
    ];

    private int _serial;

    public string LeafKeyPem => KeyPem(LeafKey);

    public string KeyPem(int rsaKey) => ((RSA)_keys[rsaKey]).ExportRSAPrivateKeyPem() + "\n";

    /// <param name="issuer">Null: signs itself.</param>
    /// <param name="issuerKey">Which key signs.</param>
    public X509Certificate2 Make(Traits traits, X509Certificate2? issuer = null, int issuerKey = RootKey)
    {
        RSASignaturePadding padding = traits.IsPss ? RSASignaturePadding.Pss : RSASignaturePadding.Pkcs1;
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(traits.Subject);
        var request = new CertificateRequest(subject.Build(), traits.PublicKey ?? new PublicKey(_keys[traits.Key]), traits.Hash, padding);
        if (traits.IsAuthority is { } isAuthority)
            request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, traits.PathLength is not null, traits.PathLength ?? 0, true));
        if (traits.KeyUsage is { } usage)
            request.CertificateExtensions.Add(new X509KeyUsageExtension(usage, true));
        if (traits.Usages.Length > 0)
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([.. traits.Usages.Select(static oid => new Oid(oid))], false));
        if (traits.IsAuthority != true && traits.Hosts.Length > 0)
            request.CertificateExtensions.Add(Names(traits.Hosts));
        if (traits.Permitted is { } permitted)
            request.CertificateExtensions.Add(Constraints(permitted, traits.Excluded));
        if (traits.HasUnknownCritical)
            request.CertificateExtensions.Add(new X509Extension("1.2.3.4.5", [5, 0], critical: true));
        foreach (X509Extension more in traits.MoreExtensions)
            request.CertificateExtensions.Add(more);
        if (traits.HasKeyIds)
        {
            request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
            X509SubjectKeyIdentifierExtension? issuerId = issuer?.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault();
            if (issuerId is not null)
                request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(issuerId));
        }
        DateTimeOffset now = DateTimeOffset.UtcNow;
        X509SignatureGenerator generator = Generator(_keys[issuer is null ? traits.Key : issuerKey], padding);
        if (traits.Hash == HashAlgorithmName.SHA1)
            generator = new Sha1Generator(_keys[issuer is null ? traits.Key : issuerKey], generator.PublicKey);
        return request.Create(
            issuer?.SubjectName ?? request.SubjectName, generator, now.AddDays(traits.StartsInDays), now.AddDays(traits.EndsInDays), [1, (byte)(++_serial >> 8), (byte)_serial]);
    }

    public X509Certificate2 Root(string subject, int key = RootKey, Traits? traits = null) =>
        Make((traits ?? new Traits()) with { Subject = subject, Key = key, IsAuthority = traits is null ? true : traits.IsAuthority });

    public void Dispose()
    {
        foreach (AsymmetricAlgorithm key in _keys)
            key.Dispose();
    }

    private static X509SignatureGenerator Generator(AsymmetricAlgorithm key, RSASignaturePadding padding) =>
        key is RSA rsa ? X509SignatureGenerator.CreateForRSA(rsa, padding) : X509SignatureGenerator.CreateForECDsa((ECDsa)key);

    // The framework's builder refuses some DNS names that others write into certificates.
    private static X509Extension Names(string[] hosts)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            foreach (string host in hosts)
            {
                if (IPAddress.TryParse(host, out IPAddress? address))
                    writer.WriteOctetString(address.GetAddressBytes(), new Asn1Tag(TagClass.ContextSpecific, 7));
                else
                    writer.WriteCharacterString(UniversalTagNumber.IA5String, host, new Asn1Tag(TagClass.ContextSpecific, host.Contains("://", StringComparison.Ordinal) ? 6 : host.Contains('@', StringComparison.Ordinal) ? 1 : 2));
            }
        }
        return new X509Extension("2.5.29.17", writer.Encode(), critical: false);
    }

    // RFC 5280 §4.2.1.10; the framework has no writer for it.
    private static X509Extension Constraints(string[] permitted, string[] excluded)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            foreach ((int tag, string[] trees) in (ReadOnlySpan<(int, string[])>)[(0, permitted), (1, excluded)])
            {
                if (trees.Length == 0)
                    continue;
                using (writer.PushSequence(new Asn1Tag(TagClass.ContextSpecific, tag)))
                {
                    foreach (string tree in trees)
                        WriteTree(writer, tree);
                }
            }
        }
        return new X509Extension("2.5.29.30", writer.Encode(), critical: true);
    }

    private static void WriteTree(AsnWriter writer, string tree)
    {
        using (writer.PushSequence())
        {
            if (IPNetwork.TryParse(tree, out IPNetwork network))
            {
                uint mask = network.PrefixLength == 0 ? 0 : uint.MaxValue << (32 - network.PrefixLength);
                writer.WriteOctetString([.. network.BaseAddress.GetAddressBytes(), (byte)(mask >> 24), (byte)(mask >> 16), (byte)(mask >> 8), (byte)mask], new Asn1Tag(TagClass.ContextSpecific, 7));
            }
            else
            {
                int kind = tree.StartsWith("mail:", StringComparison.Ordinal) ? 1 : tree.StartsWith("uri:", StringComparison.Ordinal) ? 6 : 2;
                writer.WriteCharacterString(UniversalTagNumber.IA5String, tree[(tree.IndexOf(':', StringComparison.Ordinal) + 1)..], new Asn1Tag(TagClass.ContextSpecific, kind));
            }
        }
    }

    /// <summary>Writes what the framework's own generator refuses to write.</summary>
    private sealed class Sha1Generator(AsymmetricAlgorithm key, PublicKey publicKey) : X509SignatureGenerator
    {
        public override byte[] GetSignatureAlgorithmIdentifier(HashAlgorithmName hashAlgorithm) =>
            Convert.FromHexString(key is RSA ? "300D06092A864886F70D0101050500" : "300906072A8648CE3D0401");

        public override byte[] SignData(byte[] data, HashAlgorithmName hashAlgorithm) => key is RSA rsa
            ? rsa.SignData(data, HashAlgorithmName.SHA1, RSASignaturePadding.Pkcs1)
            : ((ECDsa)key).SignData(data, HashAlgorithmName.SHA1, DSASignatureFormat.Rfc3279DerSequence);

        protected override PublicKey BuildPublicKey() => publicKey;
    }
}
