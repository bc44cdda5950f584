using Etcd.Audit.Records;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Etcd.Store.Apply;
using Etcd.Store.V2;

namespace Etcd.Server.Auditing;

/// <summary>The verbs of raft entries that change something for clients. The others have none: reads, logins, lease checkpoints, and what
/// members publish about themselves.</summary>
internal static class EntryVerbs
{
    public static Verb? Of(RequestKind kind) => kind switch
    {
        RequestKind.Put => Verbs.Put,
        RequestKind.DeleteRange => Verbs.Delete,
        RequestKind.Txn => Verbs.Txn,
        RequestKind.Compaction => Verbs.Compact,
        RequestKind.LeaseGrant => Verbs.LeaseGrant,
        RequestKind.LeaseRevoke => Verbs.LeaseRevoke,
        RequestKind.Alarm => Verbs.AlarmChange,
        RequestKind.AuthEnable => Verbs.AuthEnable,
        RequestKind.AuthDisable => Verbs.AuthDisable,
        RequestKind.AuthUserAdd => Verbs.UserAdd,
        RequestKind.AuthUserDelete => Verbs.UserDelete,
        RequestKind.AuthUserChangePassword => Verbs.UserChangePassword,
        RequestKind.AuthUserGrantRole => Verbs.UserGrantRole,
        RequestKind.AuthUserRevokeRole => Verbs.UserRevokeRole,
        RequestKind.AuthRoleAdd => Verbs.RoleAdd,
        RequestKind.AuthRoleDelete => Verbs.RoleDelete,
        RequestKind.AuthRoleGrantPermission => Verbs.RoleGrantPermission,
        RequestKind.AuthRoleRevokePermission => Verbs.RoleRevokePermission,
        _ => null,
    };

    public static Verb? Of(Request request) => request.Method switch
    {
        "SYNC" => Verbs.V2Expire,
        "PUT" or "POST" when IsUnder(request.Path, V2Path.KeysRoot) => Verbs.V2Set,
        "DELETE" when IsUnder(request.Path, V2Path.KeysRoot) => Verbs.V2Delete,
        "PUT" when IsUnder(request.Path, V2Path.AuthRoot) && !request.Dir => Verbs.V2AuthSet,
        "DELETE" when IsUnder(request.Path, V2Path.AuthRoot) => Verbs.V2AuthDelete,
        _ => null,
    };

    public static Verb Of(ConfChange change) => change.Type switch
    {
        ConfChangeType.RemoveNode => Verbs.MemberRemove,
        ConfChangeType.UpdateNode => Verbs.MemberUpdate,
        _ => change.Context.Span.IndexOf("\"isPromote\":true"u8) >= 0 ? Verbs.MemberPromote : Verbs.MemberAdd,
    };

    public static bool IsUnder(string path, string root) =>
        path.StartsWith(root, StringComparison.Ordinal) && (path.Length == root.Length || path[root.Length] == '/');
}
