namespace Etcd.Enrollment.Clients;

/// <summary>A client's certificate that a member has seen or issued.</summary>
/// <param name="Key">The name of its key, as <c>etcdctl pki list</c> prints it.</param>
/// <param name="Address">Where it was last used from; empty if it was only issued.</param>
public sealed record SeenCertificate(string Name, string Key, string Address, DateTimeOffset NotAfter);
