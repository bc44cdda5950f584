using Etcd.Protocol.Errors;
using Etcd.Protocol.Requests;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Server;
using Etcd.Server.Capabilities;
using Etcd.Store.Apply;
using Etcd.Store.Auth;

namespace Etcd.Api.Pipeline;

/// <summary>Finds the requests whose rights a member of Go's etcd would overlook when it applies them. An entry that overtakes such a
/// request could make some members reject it and others apply it, so its proposer alone judges it (docs/adr/0080-one-entry-one-result.md).
/// </summary>
internal sealed class DisputedRights(IMember member)
{
    /// <summary>Whether a member may apply the request without any check of its caller, because an alarm is active by then.</summary>
    public bool ConcernCaller(AuthView view, RequestKind kind, ReadOnlySpan<byte> request)
    {
        bool hasAlarm = member.Alarms.HasNoSpace || member.Alarms.HasCorrupt;
        return (view.Enabled || hasAlarm)
            && (kind is RequestKind.DeleteRange or RequestKind.Txn or RequestKind.LeaseRevoke || IsOfUsers(kind))
            && member.DissentOn(Dispute.RightsUnderAlarm) >= (hasAlarm ? Dissent.Unknown : Dissent.Known)
            && (kind != RequestKind.Txn || RequestCost.Txn(request) == 0);
    }

    /// <summary>Whether a member would overlook the keys that others put on a lease of this request.</summary>
    public bool ConcernLease(AuthView view, RequestKind kind, ReadOnlySpan<byte> request) =>
        view.Enabled && kind == RequestKind.Txn && member.DissentOn(Dispute.PutRights) == Dissent.Known
        && !RequestOpFields.FindInTxn(request, RequestOpKind.Put, static put => PutRequestFields.Parse(put).Lease != 0).IsEmpty;

    /// <summary>Makes the check that the state machine would make.</summary>
    public EtcdError? Judge(AuthView view, Identity identity, RequestKind kind, ReadOnlySpan<byte> request) => kind switch
    {
        _ when !view.Enabled => null,
        RequestKind.DeleteRange => KeyPermissions.CheckDeleteRange(view, identity, request),
        RequestKind.Txn => KeyPermissions.CheckTxn(view, identity, request, member.Leases),
        RequestKind.LeaseRevoke =>
            KeyPermissions.CheckLease(view, identity, LeaseRevokeRequest.Parser.ParseFrom(request).ID, member.Leases),
        _ => view.CheckAdmin(identity),
    };

    private static bool IsOfUsers(RequestKind kind) => kind is RequestKind.AuthEnable or RequestKind.AuthDisable
        or RequestKind.AuthUserAdd or RequestKind.AuthUserDelete or RequestKind.AuthUserChangePassword
        or RequestKind.AuthUserGrantRole or RequestKind.AuthUserRevokeRole or RequestKind.AuthRoleAdd or RequestKind.AuthRoleDelete
        or RequestKind.AuthRoleGrantPermission or RequestKind.AuthRoleRevokePermission;
}
