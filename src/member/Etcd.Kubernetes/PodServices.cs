using Etcd.Enrollment;
using Etcd.Kubernetes.Running;
using Etcd.Server.Lifecycle;

namespace Etcd.Kubernetes;

/// <summary>The services on the ports of a StatefulSet's pod.</summary>
/// <param name="Managed">Null without <c>--ca-dir</c>.</param>
internal sealed record PodServices(PodAdmission Admission, ManagedServices? Managed) : PortServices
{
    /// <summary>The managed services of a pod or a machine; null without <c>--ca-dir</c>.</summary>
    public static ManagedServices? ManagedPartOf(PortServices services) =>
        services is PodServices pod ? pod.Managed : services as ManagedServices;
}
