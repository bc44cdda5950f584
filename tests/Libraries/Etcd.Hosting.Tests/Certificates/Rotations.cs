using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Names;
using Etcd.Enrollment.Authority;
using Etcd.Pki.Cluster;
using Etcd.Pki.Rotating;

namespace Etcd.Hosting.Tests.Certificates;

/// <summary>Rotations that nothing holds up.</summary>
internal static class Rotations
{
    /// <summary>CAs of a release that kept no list. They cannot cross-sign.</summary>
    public static ClusterAuthority Early(TimeProvider clock)
    {
        CaSet cas = ClusterAuthority.Create(clock).Current;
        using X509Certificate2 ca = cas.Client.ReadCertificate();
        using PrivateKey key = PrivateKeyReader.Read(cas.Client.KeyPem);
        string limited = ClusterCertificates.SelfSign(
            SubjectName.FromDer(ca.SubjectName), key, signsCas: false, new DateTimeOffset(ca.NotBefore), new DateTimeOffset(ca.NotAfter));
        return new ClusterAuthority(cas with { Client = cas.Client with { CertificatePem = limited } });
    }

    public static ClusterAuthority Step(this ClusterAuthority authority, TimeProvider clock) =>
        authority.After(RotationMachine.Decide(new RotationFacts(authority.Step) { CanBridge = true }), clock);

    public static ClusterAuthority Rotate(this ClusterAuthority authority, TimeProvider clock) =>
        authority.Step(clock).Step(clock).Step(clock).Step(clock);
}
