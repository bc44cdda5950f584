using Etcd.Enrollment.Joining;
using Etcd.Server.Lifecycle;

namespace Etcd.Enrollment;

/// <summary>The services with which the ports of a member with <c>--ca-dir</c> check certificates, invite members and admit them.</summary>
internal sealed record ManagedServices(ManagedMember Member, Inviter Inviter, AdmissionOptions Admission) : PortServices;
