using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Pki.Names;
using Etcd.Pki.Rotating;

namespace Etcd.Pki.Managed;

/// <summary>What the certificate of a managed cluster's CA says about its place (docs/formats/certificates.md#subjects).</summary>
internal static class CaNames
{
    public const string GenerationUnit = "generation:";

    private const int LineageBytes = 8;

    /// <summary>Null for a CA that a managed cluster has not made.</summary>
    public static long? GenerationOf(X509Certificate2 ca) => SubjectName.FromDer(ca.SubjectName).OrganizationalUnit
        .FirstOrDefault(static each => each.StartsWith(GenerationUnit, StringComparison.Ordinal)) is { } unit
        && long.TryParse(unit.AsSpan(GenerationUnit.Length), NumberStyles.None, CultureInfo.InvariantCulture, out long number)
        ? number
        : null;

    /// <summary>CAs that can cross-sign and the list of keys came in the same release.</summary>
    /// <param name="ca">Of the clients.</param>
    public static CaKind KindOf(X509Certificate2 ca) =>
        GenerationOf(ca) is null ? CaKind.Adopted : CrossCertificates.HasPathLimit(ca) ? CaKind.Early : CaKind.Listed;

    /// <summary>The same for a CA and all its successors: the beginning of the first one's pin, which they have in their subject.</summary>
    public static string LineageOf(X509Certificate2 ca) => SubjectName.FromDer(ca.SubjectName).SerialNumber is { Length: > 0 } inherited
        ? inherited
        : Convert.ToHexStringLower(SHA256.HashData(ca.PublicKey.ExportSubjectPublicKeyInfo()), 0, LineageBytes);
}
