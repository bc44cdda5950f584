using System.Formats.Asn1;
using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Names;
using Etcd.Pki.Rotating;

namespace Etcd.Pki.Managed;

/// <summary>What the certificate of a managed cluster's CA says about its place (docs/formats/certificates.md#subjects).</summary>
internal static class CaNames
{
    public const string GenerationUnit = "generation:";

    private const string IssuerAltName = "2.5.29.18";
    private const int LineageBytes = 8;

    private static readonly Asn1Tag s_directoryName = new(TagClass.ContextSpecific, 4);

    /// <summary>Null for a CA that a managed cluster has not made.</summary>
    public static long? GenerationOf(X509Certificate2 ca) => GenerationIn(OwnNameOf(ca));

    /// <summary>CAs that can cross-sign and the list of keys came in the same release.</summary>
    /// <param name="ca">Of the clients.</param>
    public static CaKind KindOf(X509Certificate2 ca) =>
        GenerationOf(ca) is null ? CaKind.Adopted : CrossCertificates.HasPathLimit(ca) ? CaKind.Early : CaKind.Listed;

    /// <summary>The same for a CA and all its successors: the beginning of the first one's pin, which they have in their subject.</summary>
    public static string LineageOf(X509Certificate2 ca) => OwnNameOf(ca).SerialNumber is { Length: > 0 } inherited
        ? inherited
        : Convert.ToHexStringLower(SHA256.HashData(ca.PublicKey.ExportSubjectPublicKeyInfo()), 0, LineageBytes);

    /// <summary>What the self-signed certificate for <paramref name="signed"/> needs to keep the place of <paramref name="own"/>.
    /// </summary>
    /// <returns>Nothing if the company's CA has kept enough of the subject; else the requested subject as issuerAltName.</returns>
    public static X509Extension[] KeepPlace(X509Certificate2 own, X509Certificate2 signed)
    {
        var returned = SubjectName.FromDer(signed.SubjectName);
        if (GenerationIn(returned) == GenerationOf(own) && returned.SerialNumber == OwnNameOf(own).SerialNumber)
            return [];
        var names = new AsnWriter(AsnEncodingRules.DER);
        using (names.PushSequence())
        using (names.PushSequence(s_directoryName))
            names.WriteEncodedValue(own.SubjectName.RawData);
        return [new X509Extension(IssuerAltName, names.Encode(), critical: false)];
    }

    /// <summary>Whether it has the extension of <see cref="KeepPlace"/>.</summary>
    public static bool IsRenamed(X509Certificate2 ca) => RequestedNameOf(ca) is not null;

    private static SubjectName OwnNameOf(X509Certificate2 ca) => RequestedNameOf(ca) ?? SubjectName.FromDer(ca.SubjectName);

    private static SubjectName? RequestedNameOf(X509Certificate2 ca)
    {
        if (ca.Extensions[IssuerAltName] is not { } extension)
            return null;
        try
        {
            AsnReader first = new AsnReader(extension.RawData, AsnEncodingRules.DER).ReadSequence().ReadSequence(s_directoryName);
            var name = SubjectName.FromDer(new X500DistinguishedName(first.ReadEncodedValue().Span));
            return GenerationIn(name) is null ? null : name;
        }
        catch (Exception foreign) when (foreign is AsnContentException or PkiException)
        {
            return null; // Other CAs have mail addresses and URLs there.
        }
    }

    private static long? GenerationIn(SubjectName name) =>
        name.OrganizationalUnit.FirstOrDefault(static each => each.StartsWith(GenerationUnit, StringComparison.Ordinal)) is { } unit
        && long.TryParse(unit.AsSpan(GenerationUnit.Length), NumberStyles.None, CultureInfo.InvariantCulture, out long number)
            ? number
            : null;
}
