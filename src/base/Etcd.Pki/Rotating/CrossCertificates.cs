using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography;
using Etcd.Pki.Signing;

namespace Etcd.Pki.Rotating;

/// <summary>Certificates in which a CA signs its successor's name and key. A server sends them after its own certificate, so that a program
/// that knows only an earlier CA finds a chain. Lists of them are PEM, the newest first.</summary>
internal static class CrossCertificates
{
    /// <summary>Java accepts at most ten certificates from a server.</summary>
    private const int Most = 8;

    private const string ServerAuth = "1.3.6.1.5.5.7.3.1";

    /// <summary>Go applies the path length of a trusted CA, too, so one that has a limit may not do.</summary>
    /// <param name="earlier">Those that lead to <paramref name="ca"/>.</param>
    public static bool CanExtend(string earlier, X509Certificate2 ca) => !HasPathLimit(ca) && PemItem.ReadAll(earlier).Count < Most;

    /// <summary>As many of the newest as leave room for one more.</summary>
    public static string Extendable(string chain) =>
        string.Concat(PemItem.ReadAll(chain).Take(Most - 1).Select(static block => PemItem.Write(block.Label, block.Bytes)));

    public static bool HasPathLimit(X509Certificate2 ca) =>
        ca.Extensions.OfType<X509BasicConstraintsExtension>().Any(static limit => limit.HasPathLengthConstraint);

    /// <summary>It is valid for as long as the old CA, and vouches for servers only.</summary>
    public static string Sign(X509Certificate2 successor, X509Certificate2 old, PrivateKey oldKey) =>
        PemItem.Write("CERTIFICATE", TemplateFor(successor, old).Sign(old, oldKey));

    /// <summary>The same for the root of the successor's company. It keeps the limits and the end of that root.</summary>
    public static string SignRoot(X509Certificate2 root, X509Certificate2 old, PrivateKey oldKey)
    {
        CertificateTemplate template = TemplateFor(root, old);
        template.NotAfter = new[] { template.NotAfter, new DateTimeOffset(root.NotAfter) }.Min();
        template.MaxPathLength = root.Extensions.OfType<X509BasicConstraintsExtension>()
            .FirstOrDefault(static limit => limit.HasPathLengthConstraint)?.PathLengthConstraint;
        template.ExtraExtensions.AddRange(root.Extensions.Where(static one => one.Oid?.Value == NameConstraints.Oid));
        return PemItem.Write("CERTIFICATE", template.Sign(old, oldKey));
    }

    /// <summary>Those that lead from a CA back to its predecessors, up to the first that has expired.</summary>
    public static string ChainOf(X509Certificate2 ca, string all, DateTimeOffset now)
    {
        (string chain, CaReference? wanted) = ("", null);
        foreach (PemItem block in PemItem.ReadAll(all))
        {
            using X509Certificate2 link = CertificateReader.ReadDer(block.Bytes);
            if ((wanted?.Fits(CaReference.To(link)) ?? CaReference.IsSameCa(link, ca)) && now <= new DateTimeOffset(link.NotAfter))
                (chain, wanted) = (chain + PemItem.Write(block.Label, block.Bytes), CaReference.ToIssuerOf(link));
        }
        return chain;
    }

    /// <summary>A certificate file's first certificate, and the rest.</summary>
    public static (string Leaf, string Chain) Split(string text) =>
        PemItem.ReadAll(text).Select(static block => PemItem.Write(block.Label, block.Bytes)).ToArray() is [var leaf, .. var rest]
            ? (leaf, string.Concat(rest))
            : ("", "");

    private static CertificateTemplate TemplateFor(X509Certificate2 ca, X509Certificate2 old)
    {
        var template = new CertificateTemplate
        {
            PublicKey = ca.PublicKey,
            Serial = SerialNumbers.Random(),
            EncodedSubject = ca.SubjectName,
            KeyUsage = X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign,
            ExtendedUsageOids = [ServerAuth],
            IsCa = true,
            NotBefore = new DateTimeOffset(old.NotBefore),
            NotAfter = new DateTimeOffset(old.NotAfter),
        };
        template.ExtraExtensions.AddRange(ca.Extensions.OfType<X509SubjectKeyIdentifierExtension>());
        // The template leaves it out between CAs of one name, and OpenSSL would then take the certificate for a self-signed one.
        if (KeyIdentifiers.SubjectOf(old) is [_, ..] keyId)
            template.ExtraExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(keyId));
        return template;
    }
}
