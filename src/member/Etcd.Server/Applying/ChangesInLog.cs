using Etcd.Foundation.Logging;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Store.Apply;
using Google.Protobuf;

namespace Etcd.Server.Applying;

/// <summary>Log lines on users, roles and alarms, in etcd's words: every member says what it has applied.</summary>
internal sealed class ChangesInLog(Logger log)
{
    /// <param name="effects">Of the request, which was not refused.</param>
    /// <param name="entry">Data of its raft entry.</param>
    public void Applied(ApplyEffects effects, ReadOnlyMemory<byte> entry)
    {
        if ((effects & (ApplyEffects.AuthChanged | ApplyEffects.AlarmsChanged)) == ApplyEffects.None)
            return;
        InternalRaftRequest request = UnknownFields.Parse(InternalRaftRequest.Parser, entry.Span);
        if (request.Alarm is { } alarm)
            Tell(alarm);
        else
            TellUser(request);
    }

    private void Tell(AlarmRequest alarm)
    {
        LogField type = ("alarm", alarm.Alarm.ToString().ToUpperInvariant()), from = LogField.Hex("from", alarm.MemberID);
        if (alarm.Action == AlarmRequest.Types.AlarmAction.Deactivate)
            log.Info("alarm disarmed", type, from);
        else if (alarm.Alarm == AlarmType.Nospace)
            log.Warn("alarm raised", type, from, ("cure", "writes are refused until there is room: delete keys that are not needed and compact, or raise --quota-backend-bytes"));
        else
            log.Warn("alarm raised", type, from);
    }

    private void TellUser(InternalRaftRequest request)
    {
        switch (request)
        {
            case { AuthEnable: not null }:
                log.Info("enabled authentication");
                break;
            case { AuthDisable: not null }:
                log.Info("disabled authentication");
                break;
            case { AuthUserAdd: { } added }:
                log.Info("added a user", ("user-name", added.Name));
                break;
            case { AuthUserDelete: { } deleted }:
                log.Info("deleted a user", ("user-name", deleted.Name));
                break;
            case { AuthUserChangePassword: { } changed }:
                log.Info("changed a password of a user", ("user-name", changed.Name));
                break;
            case { AuthUserGrantRole: { } granted }:
                log.Info("granted a role to a user", ("user-name", granted.User), ("added-role-name", granted.Role));
                break;
            case { AuthUserRevokeRole: { } revoked }:
                log.Info("revoked a role from a user", ("user-name", revoked.Name), ("revoked-role-name", revoked.Role));
                break;
            default:
                TellRole(request);
                break;
        }
    }

    private void TellRole(InternalRaftRequest request)
    {
        switch (request)
        {
            case { AuthRoleAdd: { } created }:
                log.Info("created a role", ("role-name", created.Name));
                break;
            case { AuthRoleDelete: { } deleted }:
                log.Info("deleted a role", ("role-name", deleted.Role));
                break;
            case { AuthRoleGrantPermission: { } granted }:
                Permission permission = granted.Perm;
                log.Info(
                    "granted/updated a permission to a role",
                    ("role-name", granted.Name), ("permission-name", permission.PermType.ToString().ToUpperInvariant()), Text("key", permission.Key), Text("range-end", permission.RangeEnd));
                break;
            case { AuthRoleRevokePermission: { } revoked }:
                log.Info("revoked a permission on range", ("role-name", revoked.Role), Text("key", revoked.Key), Text("range-end", revoked.RangeEnd));
                break;
        }
    }

    private static LogField Text(string name, ByteString key) => (name, key.ToStringUtf8());
}
