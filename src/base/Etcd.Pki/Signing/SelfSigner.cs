using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;
using Etcd.Cryptography;
using Etcd.Foundation;
using Etcd.Pki.Profiles;
using Etcd.Pki.Requests;

namespace Etcd.Pki.Signing;

/// <summary>Makes self-signed leaf certificates, for tests.</summary>
public static class SelfSigner
{
    private const string BasicConstraintsOid = "2.5.29.19";

    private static readonly TimeSpan s_backdate = TimeSpan.FromMinutes(5);

    /// <summary>What applies without a profile: three months, usable by servers and clients.</summary>
    public static SigningProfile DefaultProfile { get; } =
        SigningProfile.BuiltIn with { Expiry = GoDuration.FromHours(2190), ExpiryText = "2190h" };

    /// <summary>Signs a request with its own key.</summary>
    /// <returns>PEM with a final newline.</returns>
    /// <exception cref="PkiException">5100 without usages, 9xxx for a bad CSR.</exception>
    public static string Sign(string csrPem, PrivateKey key, SigningProfile profile, TimeProvider clock)
    {
        Csr csr = CsrReader.Read(csrPem);
        var (keyUsage, extendedOids, _) = UsageNames.Translate(profile.Usages ?? []);
        if (keyUsage == X509KeyUsageFlags.None && extendedOids.Count == 0)
            throw new PkiException(PkiErrorCategory.Policy, PkiReason.NoKeyUsages);
        DateTimeOffset now = clock.GetUtcNow();
        GoDuration expiry = profile.Expiry.IsZero ? DefaultProfile.Expiry : profile.Expiry;
        var template = new CertificateTemplate
        {
            PublicKey = csr.PublicKey,
            Serial = SerialNumbers.RandomShort(),
            Subject = csr.Subject,
            AlternativeNames = csr.AlternativeNames,
            NotBefore = now - s_backdate,
            NotAfter = now + expiry.ToTimeSpan(),
            KeyUsage = keyUsage,
            ExtendedUsageOids = extendedOids,
            IsCa = profile.CaConstraint.IsCa,
            OcspUrl = profile.OcspUrl,
            IssuerUrls = profile.IssuerUrls ?? [],
            CrlUrls = profile.CrlUrl.Length > 0 ? [profile.CrlUrl] : [],
        };
        // Basic constraints come from the profile, names were read above; what else the request asks for is taken as it is: nobody but the
        // owner of the key trusts it.
        template.ExtraExtensions.AddRange(
            csr.Extensions.Where(static extension => extension.Oid?.Value is not (AlternativeName.Oid or BasicConstraintsOid)));
        return PemItem.Write("CERTIFICATE", template.Sign(issuer: null, key));
    }
}
