using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Verifying;

namespace Etcd.Tls.Tests.Verification;

/// <summary>A certificate, what is sent along with it, and what the judge trusts.</summary>
/// <param name="IsAccepted">The right answer for servers and clients alike, unless the <see cref="Host"/> is at fault: nobody asks a client for one.</param>
internal sealed record ChainCase(string Name, bool IsAccepted, X509Certificate2 Leaf, X509Certificate2[] Sent, X509Certificate2[] Trusted)
{
    /// <summary>What a client calls the server.</summary>
    public string Host { get; init; } = "127.0.0.1";

    /// <summary>Everything is right but the host.</summary>
    public bool IsWrongHostOnly { get; init; }

    public bool IsAcceptedFor(string usage) => IsAccepted || (IsWrongHostOnly && usage == ChainVerifier.ClientUsage);

    /// <summary>The file that a server or a client names: its own certificate first.</summary>
    public string Pem => string.Concat(Sent.Prepend(Leaf).Select(static certificate => certificate.ExportCertificatePem() + "\n"));
}
