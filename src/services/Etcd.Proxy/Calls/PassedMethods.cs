using Etcd.Grpc.Server;

namespace Etcd.Proxy.Calls;

/// <summary>The calls whose requests and responses are passed on unchanged.</summary>
internal static class PassedMethods
{
    private const string Cluster = "etcdserverpb.Cluster", Maintenance = "etcdserverpb.Maintenance", Auth = "etcdserverpb.Auth", Lease = "etcdserverpb.Lease";
    private const string Lock = "v3lockpb.Lock", Election = "v3electionpb.Election";

    /// <summary>They change nothing, so another member may be asked when one fails.</summary>
    private static readonly (string Service, string[] Names)[] s_reads =
    [
        (Maintenance, ["Status", "Hash", "HashKV"]),
        (Auth, ["AuthStatus", "Authenticate", "UserGet", "UserList", "RoleGet", "RoleList"]),
        (Lease, ["LeaseLeases"]),
        (Election, ["Leader"]),
        ("joinpb.Invitations", ["Invite", "List", "Withdraw", "Review"]),
        ("certificatepb.Certificates", ["Keys"]),
        ("encryptionpb.Encryption", ["Status"]),
        ("archivepb.Archive", ["Status"]),
        ("securitypb.Security", ["Facts"]),
        ("trafficpb.Traffic", ["Top"]),
        ("monitorpb.Monitor", ["Metrics", "Compare"]),
    ];

    private static readonly (string Service, string[] Names)[] s_writes =
    [
        (Cluster, ["MemberAdd", "MemberRemove", "MemberUpdate", "MemberPromote"]),
        (Maintenance, ["Alarm", "Defragment", "MoveLeader", "Downgrade"]),
        (Auth, ["AuthEnable", "AuthDisable", "UserAdd", "UserDelete", "UserChangePassword", "UserGrantRole", "UserRevokeRole", "RoleAdd", "RoleDelete", "RoleGrantPermission", "RoleRevokePermission"]),
        (Lease, ["LeaseGrant"]),
        (Lock, ["Lock", "Unlock"]),
        (Election, ["Campaign", "Proclaim", "Resign"]),
        ("encryptionpb.Encryption", ["Rotate"]),
        ("archivepb.Archive", ["Unfence"]),
        ("certificatepb.Certificates", ["Issue", "Renew", "Rotate", "Revoke"]),
    ];

    private static readonly (string Service, string[] Names)[] s_streams = [(Maintenance, ["Snapshot"]), (Election, ["Observe"])];

    public static IEnumerable<ServerMethod> All(Upstream upstream) =>
    [
        .. Of(s_reads, MethodKind.Unary, call => upstream.PassAsync(call, isRepeatable: true)),
        .. Of(s_writes, MethodKind.Unary, call => upstream.PassAsync(call, isRepeatable: false)),
        .. Of(s_streams, MethodKind.ServerStreaming, call => upstream.PassStreamAsync(call, call.Message)),
    ];

    private static IEnumerable<ServerMethod> Of((string Service, string[] Names)[] services, MethodKind kind, GrpcHandler handler) =>
        services.SelectMany(service => service.Names.Select(name => new ServerMethod(service.Service, name, kind, handler)));
}
