namespace Etcd.Certificates.Verifying;

/// <summary>Which rule a certificate breaks.</summary>
public enum CertificateRule
{
    /// <summary>The bytes are not a certificate that Go could read.</summary>
    Malformed,
    Expired,
    NotYetValid,
    HostName,
    UnknownAuthority,
    Usage,

    /// <summary>A rule that an authority of the chain sets: names, path length, a critical extension.</summary>
    Constraint,

    /// <summary>The certificate's own key is of a kind or size that TLS may not use.</summary>
    Key,

    /// <summary>A certificate that was sent along cannot be read, or its key is too large. It need not be part of the chain.</summary>
    Sent,
}

/// <summary>Why a certificate is not accepted.</summary>
/// <param name="Rule">For programs: it decides the TLS alert and the fix.</param>
/// <param name="Message">Go's text.</param>
/// <param name="Certificate">DER of the certificate that breaks the rule: the one under test, or one of its authorities.</param>
public sealed record CertificateRefusal(CertificateRule Rule, string Message, ReadOnlyMemory<byte> Certificate);
