using System.Text;
using Etcd.Protocol.Errors;
using Etcd.Simulation.Model;

namespace AccessRights.Sending;

internal enum Wire
{
    Grpc,
    Json,
    WebSocket,
}

/// <summary>A way to the member: an address, and the protocol that is spoken there.</summary>
internal sealed record Door(string Name, string Url, Wire Wire)
{
    /// <summary>Stands for each error with which a door rejects a call whoever makes it.</summary>
    public static EtcdError Closed { get; } = new(StatusCode.PermissionDenied, "the door is closed");

    /// <summary>The member sees the caller's certificate.</summary>
    public bool PassesCertificate { get; init; }

    public bool IsPasswordPort { get; init; }

    /// <summary>It may repeat a response to a serializable range (docs/deploy/proxies.md#the-grpc-proxy).</summary>
    public bool HasCache { get; init; }

    /// <summary>A password port serves only applications, and only under authentication (docs/deploy/kubernetes-clients.md). Under
    /// authentication, the JSON gateway rejects a certificate with a name (docs/secure/security.md#users-and-permissions).</summary>
    public bool IsClosedFor(string method, Access access) => IsPasswordPort
        ? !access.IsOn || !IsForApplications(method)
        : access.IsOn && PassesCertificate && Wire != Wire.Grpc;

    private static bool IsForApplications(string method) =>
        method.Split('/')[0] is "KV" or "Watch" or "Lease" or "Lock" or "Election" or "History"
        || method is "Auth/Authenticate" or "Maintenance/Alarm" or "Maintenance/Status" or "Cluster/MemberList";
}

/// <summary>The credentials that a caller presents. It has a token, a password, or neither.</summary>
/// <param name="Certificate">The common name of the certificate that it presents wherever one is asked for.</param>
internal sealed record Caller(string Certificate, Login? Token = null, (string User, string Password)? Basic = null)
{
    public const string Stranger = "stranger";

    public static Caller Root { get; } = new(Access.Root);

    public string? Authorization =>
        Basic is var (user, password) ? "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")) : Token?.Token;

    /// <summary>Who it is on a route. A header takes precedence over the certificate, also a wrong one.</summary>
    /// <param name="passwords">Null if the route takes no password.</param>
    public Login LoginBy(bool certificate, Access? passwords = null) => Basic is var (user, password)
        ? passwords?.Users.GetValueOrDefault(user)?.Password == password ? Login.ByCertificate(user) : Login.Nobody
        : Token ?? (certificate ? Login.ByCertificate(Certificate) : Login.Nobody);
}
