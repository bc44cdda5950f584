using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Reading;

namespace Etcd.Certificates.Verifying;

/// <summary>Extended key usages: what a certificate may be used for. None at all means anything.</summary>
public static class KeyUsages
{
    public const string ServerAuth = ChainVerifier.ServerUsage;
    public const string ClientAuth = ChainVerifier.ClientUsage;
    internal const string Any = "2.5.29.37.0";

    /// <summary>For advice on a certificate of our own. One that the verifier cannot read has a worse fault, which is reported.</summary>
    public static bool Allow(X509Certificate2 certificate, string usage) =>
        CertificateFields.Of(certificate)?.Extensions.Allows(usage) ?? true;

    /// <inheritdoc cref="Describe(CertificateFields)"/>
    public static string Describe(X509Certificate2 certificate) =>
        CertificateFields.Of(certificate) is { } fields ? Describe(fields) : "unknown";

    /// <summary>In the words of an openssl configuration.</summary>
    public static string Describe(CertificateFields certificate) =>
        string.Join(", ", certificate.Extensions.Usages.DefaultIfEmpty(Any).Select(static usage => usage switch
        {
            ServerAuth => "serverAuth",
            ClientAuth => "clientAuth",
            Any => "any",
            _ => usage,
        }));
}
