using System.Security.Cryptography.X509Certificates;
using Etcd.Pki.Signing;

namespace Etcd.Pki.Rotating;

/// <summary>How a certificate names its issuer. The name alone is not enough: a company's CA may give one to several keys.</summary>
/// <param name="KeyId">In hex; empty if the certificate has none.</param>
internal readonly record struct CaReference(string Name, string KeyId)
{
    public static CaReference To(X509Certificate2 ca) => new(ca.Subject, Convert.ToHexString(KeyIdentifiers.SubjectOf(ca)));

    public static CaReference ToIssuerOf(X509Certificate2 issued) =>
        new(issued.Issuer, Convert.ToHexString(KeyIdentifiers.AuthorityOf(issued)));

    /// <summary>Whether two certificates have the same name and key, as a CA has before and after it is re-issued.</summary>
    public static bool IsSameCa(X509Certificate2 one, X509Certificate2 other) => one.Subject == other.Subject
        && one.PublicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(other.PublicKey.ExportSubjectPublicKeyInfo());

    public bool Fits(CaReference other) => Name == other.Name && (KeyId.Length == 0 || other.KeyId.Length == 0 || KeyId == other.KeyId);
}
