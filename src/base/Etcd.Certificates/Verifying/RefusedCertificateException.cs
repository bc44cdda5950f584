using System.Security.Cryptography;
using Etcd.Certificates.Reading;

namespace Etcd.Certificates.Verifying;

/// <summary>A rule is broken. <see cref="ChainVerifier"/> makes a <see cref="CertificateRefusal"/> of it.</summary>
/// <param name="message">Go's text.</param>
/// <param name="certificate">The one that breaks the rule; null if the bytes could not be read.</param>
internal sealed class RefusedCertificateException(CertificateRule rule, string message, CertificateFields? certificate = null)
    : CryptographicException(message)
{
    public CertificateRule Rule { get; } = rule;

    public CertificateFields? Certificate { get; } = certificate;

    public static RefusedCertificateException Malformed(string what) => new(CertificateRule.Malformed, "x509: " + what);
}
