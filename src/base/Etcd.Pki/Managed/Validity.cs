using System.Security.Cryptography.X509Certificates;

namespace Etcd.Pki.Managed;

/// <summary>A certificate's dates in UTC. The framework gives them in local time.</summary>
internal static class Validity
{
    public static DateTimeOffset Start(this X509Certificate2 certificate) => new(certificate.NotBefore.ToUniversalTime());

    public static DateTimeOffset End(this X509Certificate2 certificate) => new(certificate.NotAfter.ToUniversalTime());

    public static bool IsValidAt(this X509Certificate2 certificate, DateTimeOffset time) =>
        certificate.Start() <= time && time <= certificate.End();
}
