using System.Collections.Frozen;
using Etcd.Grpc.Server;
using Etcd.Protocol.Archiving;
using Etcd.Protocol.Elections;
using Etcd.Protocol.Encrypting;
using Etcd.Protocol.History;
using Etcd.Protocol.Locks;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Security;
using Etcd.Protocol.Space;
using Etcd.Protocol.Traffic;
using Google.Protobuf.Reflection;

namespace Etcd.Api.Gateway;

/// <summary>The paths of the JSON gateway and the gRPC methods that they call (docs/formats/api.md#gateway-routes).</summary>
internal static class GatewayRoutes
{
    private const string Kv = "etcdserverpb.KV", Watch = "etcdserverpb.Watch", Lease = "etcdserverpb.Lease", Cluster = "etcdserverpb.Cluster";
    private const string Maintenance = "etcdserverpb.Maintenance", Auth = "etcdserverpb.Auth", Lock = "v3lockpb.Lock", Election = "v3electionpb.Election";

    private static readonly (string Path, string Service, string Method)[] s_all =
    [
        ("kv/range", Kv, "Range"),
        ("kv/put", Kv, "Put"),
        ("kv/deleterange", Kv, "DeleteRange"),
        ("kv/txn", Kv, "Txn"),
        ("kv/compaction", Kv, "Compact"),
        ("watch", Watch, "Watch"),
        ("lease/grant", Lease, "LeaseGrant"),
        ("lease/revoke", Lease, "LeaseRevoke"),
        ("kv/lease/revoke", Lease, "LeaseRevoke"),
        ("lease/keepalive", Lease, "LeaseKeepAlive"),
        ("lease/timetolive", Lease, "LeaseTimeToLive"),
        ("kv/lease/timetolive", Lease, "LeaseTimeToLive"),
        ("lease/leases", Lease, "LeaseLeases"),
        ("kv/lease/leases", Lease, "LeaseLeases"),
        ("cluster/member/add", Cluster, "MemberAdd"),
        ("cluster/member/remove", Cluster, "MemberRemove"),
        ("cluster/member/update", Cluster, "MemberUpdate"),
        ("cluster/member/list", Cluster, "MemberList"),
        ("cluster/member/promote", Cluster, "MemberPromote"),
        ("maintenance/alarm", Maintenance, "Alarm"),
        ("maintenance/status", Maintenance, "Status"),
        ("maintenance/defragment", Maintenance, "Defragment"),
        ("maintenance/hash", Maintenance, "Hash"),
        ("maintenance/hashkv", Maintenance, "HashKV"),
        ("maintenance/snapshot", Maintenance, "Snapshot"),
        ("maintenance/transfer-leadership", Maintenance, "MoveLeader"),
        ("maintenance/downgrade", Maintenance, "Downgrade"),
        ("auth/enable", Auth, "AuthEnable"),
        ("auth/disable", Auth, "AuthDisable"),
        ("auth/status", Auth, "AuthStatus"),
        ("auth/authenticate", Auth, "Authenticate"),
        ("auth/user/add", Auth, "UserAdd"),
        ("auth/user/get", Auth, "UserGet"),
        ("auth/user/list", Auth, "UserList"),
        ("auth/user/delete", Auth, "UserDelete"),
        ("auth/user/changepw", Auth, "UserChangePassword"),
        ("auth/user/grant", Auth, "UserGrantRole"),
        ("auth/user/revoke", Auth, "UserRevokeRole"),
        ("auth/role/add", Auth, "RoleAdd"),
        ("auth/role/get", Auth, "RoleGet"),
        ("auth/role/list", Auth, "RoleList"),
        ("auth/role/delete", Auth, "RoleDelete"),
        ("auth/role/grant", Auth, "RoleGrantPermission"),
        ("auth/role/revoke", Auth, "RoleRevokePermission"),
        ("lock/lock", Lock, "Lock"),
        ("lock/unlock", Lock, "Unlock"),
        ("election/campaign", Election, "Campaign"),
        ("election/proclaim", Election, "Proclaim"),
        ("election/leader", Election, "Leader"),
        ("election/observe", Election, "Observe"),
        ("election/resign", Election, "Resign"),
        ("encryption/status", "encryptionpb.Encryption", "Status"),
        ("encryption/rotate", "encryptionpb.Encryption", "Rotate"),
        ("archive/status", "archivepb.Archive", "Status"),
        ("archive/unfence", "archivepb.Archive", "Unfence"),
        ("history/list", "historypb.History", "List"),
        ("history/find", "historypb.History", "Find"),
        ("history/read", "historypb.History", "Read"),
        ("security/facts", "securitypb.Security", "Facts"),
        ("space/usage", "spacepb.Space", "Usage"),
        ("traffic/top", "trafficpb.Traffic", "Top"),
    ];

    /// <summary>What each route calls, by what follows <c>/v3/</c>.</summary>
    public static FrozenDictionary<string, MethodDescriptor> Contracts { get; } = FindContracts();

    /// <summary>Every route with its handler, by what follows <c>/v3/</c>.</summary>
    public static FrozenDictionary<string, GatewayRoute> Bind(ServerMethodTable methods) =>
        Contracts.ToFrozenDictionary(static route => route.Key, route => Bind(methods, route.Value), StringComparer.Ordinal);

    private static FrozenDictionary<string, MethodDescriptor> FindContracts()
    {
        FileDescriptor[] files =
        [
            RpcReflection.Descriptor, V3LockReflection.Descriptor, V3ElectionReflection.Descriptor, ArchiveReflection.Descriptor,
            SecurityReflection.Descriptor, TrafficReflection.Descriptor,
            EncryptionReflection.Descriptor, SpaceReflection.Descriptor, HistoryReflection.Descriptor,
        ];
        Dictionary<string, ServiceDescriptor> services = files
            .SelectMany(static file => file.Services)
            .ToDictionary(static service => service.FullName, StringComparer.Ordinal);
        return s_all.ToFrozenDictionary(static route => route.Path, route => services[route.Service].FindMethodByName(route.Method), StringComparer.Ordinal);
    }

    private static GatewayRoute Bind(ServerMethodTable methods, MethodDescriptor contract) =>
        methods.TryFind($"/{contract.Service.FullName}/{contract.Name}", out ServerMethod? method)
            ? new GatewayRoute(method, contract.InputType, contract.OutputType)
            : throw new InvalidOperationException($"no service has the method {contract.FullName}");
}

/// <summary>A method and the types of its messages.</summary>
internal sealed record GatewayRoute(ServerMethod Method, MessageDescriptor Request, MessageDescriptor Response);
