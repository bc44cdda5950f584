using Etcd.Enrollment.Clients;
using Etcd.Enrollment.Rotating;

namespace Etcd.Enrollment.Authority;

/// <summary>What a member with <c>--ca-dir</c> offers on its client port.</summary>
public sealed record CertificateServices(ClientIssuer Clients, ClientKeys Keys, Rotation Rotation);
