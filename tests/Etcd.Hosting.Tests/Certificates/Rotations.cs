using Etcd.Enrollment.Authority;
using Etcd.Pki.Rotating;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests.Certificates;

/// <summary>Rotations that nothing holds up.</summary>
internal static class Rotations
{
    /// <summary>CAs of a release that kept no list. They cannot cross-sign.</summary>
    public static ClusterAuthority Early =>
        new(ClusterAuthority.Parse(File.ReadAllText(Path.Combine(Golden.Root, "rotation-v1.pem"))).Current);

    public static ClusterAuthority Step(this ClusterAuthority authority, TimeProvider clock) =>
        authority.After(RotationMachine.Decide(new RotationFacts(authority.Step) { CanBridge = true }), clock);

    public static ClusterAuthority Rotate(this ClusterAuthority authority, TimeProvider clock) =>
        authority.Step(clock).Step(clock).Step(clock).Step(clock);
}
