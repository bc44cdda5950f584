using System.Collections.Frozen;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Store.Auth;
using Etcd.Store.Lease;
using Etcd.Store.Mvcc;

namespace Etcd.Store.Apply;

/// <summary>Each kind of v3 request: who may make it, what alarms do to it, and how it is applied. A kind without a row is never
/// applied.</summary>
/// <remarks>Compat: all members must reach the same result, so the rights are those that Go's members check when they apply an entry.
/// What is <see cref="Unchecked"/> here is open to all, checked by the member that took the call, or proposed only by members.</remarks>
internal sealed class RequestTable
{
    private readonly MvccStore _mvcc;
    private readonly ReadOnlyLeases _leases;
    private readonly FrozenDictionary<int, RequestRule> _rules;

    public RequestTable(MvccStore mvcc, ReadOnlyLeases leases, KeySpaceRequests keys, AuthRequests auth, ClusterRequests cluster)
    {
        (_mvcc, _leases) = (mvcc, leases);
        RequestRule[] rules =
        [
            new(RequestKind.Range, KeyPermissions.CheckRange, WhenCorrupt.Rejected, Cost: null, Range),
            new(RequestKind.Put, CheckPut, WhenCorrupt.Rejected, RequestCost.Put, Put),
            new(RequestKind.DeleteRange, KeyPermissions.CheckDeleteRange, WhenCorrupt.Rejected, Cost: null, DeleteRange),
            new(RequestKind.Txn, CheckTxn, WhenCorrupt.Rejected, RequestCost.Txn, Txn),
            new(RequestKind.Compaction, Unchecked, WhenCorrupt.Rejected, Cost: null, keys.Compact),
            new(RequestKind.LeaseGrant, Unchecked, WhenCorrupt.Rejected, static _ => RequestCost.LeaseGrant, keys.Grant),
            new(RequestKind.LeaseRevoke, CheckRevoke, WhenCorrupt.Rejected, Cost: null, keys.Revoke),
            new(RequestKind.LeaseCheckpoint, Unchecked, WhenCorrupt.Applied, Cost: null, keys.Checkpoint),
            new(RequestKind.Alarm, Unchecked, WhenCorrupt.Applied, Cost: null, keys.Alarm),
            new(RequestKind.AuthEnable, Admin, WhenCorrupt.Applied, Cost: null, auth.Enable),
            new(RequestKind.AuthDisable, Admin, WhenCorrupt.Applied, Cost: null, auth.Disable),
            new(RequestKind.AuthStatus, Unchecked, WhenCorrupt.Applied, Cost: null, auth.Status),
            new(RequestKind.Authenticate, Unchecked, WhenCorrupt.Applied, Cost: null, auth.Authenticate),
            new(RequestKind.AuthUserAdd, Admin, WhenCorrupt.Applied, Cost: null, auth.AddUser),
            new(RequestKind.AuthUserDelete, Admin, WhenCorrupt.Applied, Cost: null, auth.DeleteUser),
            new(RequestKind.AuthUserGet, AuthRequests.CheckGetUser, WhenCorrupt.Applied, Cost: null, auth.GetUser),
            new(RequestKind.AuthUserChangePassword, Admin, WhenCorrupt.Applied, Cost: null, auth.ChangePassword),
            new(RequestKind.AuthUserGrantRole, Admin, WhenCorrupt.Applied, Cost: null, auth.GrantRole),
            new(RequestKind.AuthUserRevokeRole, Admin, WhenCorrupt.Applied, Cost: null, auth.RevokeRole),
            new(RequestKind.AuthUserList, Admin, WhenCorrupt.Applied, Cost: null, auth.ListUsers),
            new(RequestKind.AuthRoleList, Admin, WhenCorrupt.Applied, Cost: null, auth.ListRoles),
            new(RequestKind.AuthRoleAdd, Admin, WhenCorrupt.Applied, Cost: null, auth.AddRole),
            new(RequestKind.AuthRoleDelete, Admin, WhenCorrupt.Applied, Cost: null, auth.DeleteRole),
            new(RequestKind.AuthRoleGet, AuthRequests.CheckGetRole, WhenCorrupt.Applied, Cost: null, auth.GetRole),
            new(RequestKind.AuthRoleGrantPermission, Admin, WhenCorrupt.Applied, Cost: null, auth.GrantPermission),
            new(RequestKind.AuthRoleRevokePermission, Admin, WhenCorrupt.Applied, Cost: null, auth.RevokePermission),
            new(RequestKind.DowngradeVersionTest, Unchecked, WhenCorrupt.Applied, Cost: null, DoNothing),
            AboutCluster(RequestKind.ClusterVersionSet, cluster.SetVersion),
            AboutCluster(RequestKind.ClusterMemberAttrSet, cluster.SetAttributes),
            AboutCluster(RequestKind.DowngradeInfoSet, cluster.SetDowngrade),
        ];
        _rules = rules.ToDictionary(static rule => (int)rule.Kind).ToFrozenDictionary();
    }

    /// <param name="variant">The field number in InternalRaftRequest.</param>
    /// <returns>Null if this version does not know it.</returns>
    public RequestRule? Find(int variant) => _rules.TryGetValue(variant, out RequestRule? rule) ? rule : null;

    private static EtcdError? Unchecked(AuthView auth, Identity identity, ReadOnlySpan<byte> request) => null;

    private static EtcdError? Admin(AuthView auth, Identity identity, ReadOnlySpan<byte> request) => auth.CheckAdmin(identity);

    private EtcdError? CheckPut(AuthView auth, Identity identity, ReadOnlySpan<byte> request) =>
        KeyPermissions.CheckPut(auth, identity, request, _leases);

    private EtcdError? CheckTxn(AuthView auth, Identity identity, ReadOnlySpan<byte> request) =>
        KeyPermissions.CheckTxn(auth, identity, request, _leases);

    private EtcdError? CheckRevoke(AuthView auth, Identity identity, ReadOnlySpan<byte> request) =>
        KeyPermissions.CheckLease(auth, identity, LeaseRevokeRequest.Parser.ParseFrom(request).ID, _leases);

    private AppliedEntry Range(in LoggedRequest logged) => logged.Respond(_mvcc.ApplyRange(logged.Body));

    private AppliedEntry Put(in LoggedRequest logged) => logged.Respond(_mvcc.Put(logged.Body));

    private AppliedEntry DeleteRange(in LoggedRequest logged) => logged.Respond(_mvcc.DeleteRange(logged.Body));

    private AppliedEntry Txn(in LoggedRequest logged) => logged.Respond(_mvcc.Txn(logged.Body));

    private AppliedEntry DoNothing(in LoggedRequest logged) => logged.Respond(ApplyResult.Done(_mvcc.AppliedRevision));

    private RequestRule AboutCluster(RequestKind kind, Func<LoggedRequest, ApplyEffects> apply)
    {
        return new RequestRule(kind, Unchecked, WhenCorrupt.Applied, Cost: null, Apply) { IsAboutCluster = true };

        AppliedEntry Apply(in LoggedRequest logged) => DoNothing(logged) with { Effects = apply(logged) };
    }
}
