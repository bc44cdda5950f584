using Etcd.Protocol.Auth;
using Etcd.Protocol.Rpc;
using Etcd.Server.Applying;
using Etcd.Store.Apply;
using Etcd.TestKit;
using Google.Protobuf;

namespace Etcd.Server.Tests.Applying;

/// <summary>The lines that audits grep for, in etcd's words.</summary>
public sealed class ChangesInLogTests
{
    private static readonly Dictionary<string, InternalRaftRequest> s_rows = new(StringComparer.Ordinal)
    {
        ["enabled authentication"] = new() { AuthEnable = new AuthEnableRequest() },
        ["disabled authentication"] = new() { AuthDisable = new AuthDisableRequest() },
        ["added a user user-name=ann"] = new() { AuthUserAdd = new AuthUserAddRequest { Name = "ann", Password = "secret", HashedPassword = "secret" } },
        ["deleted a user user-name=ann"] = new() { AuthUserDelete = new AuthUserDeleteRequest { Name = "ann" } },
        ["changed a password of a user user-name=ann"] = new() { AuthUserChangePassword = new AuthUserChangePasswordRequest { Name = "ann", Password = "secret" } },
        ["granted a role to a user user-name=ann added-role-name=app"] = new() { AuthUserGrantRole = new AuthUserGrantRoleRequest { User = "ann", Role = "app" } },
        ["revoked a role from a user user-name=ann revoked-role-name=app"] = new() { AuthUserRevokeRole = new AuthUserRevokeRoleRequest { Name = "ann", Role = "app" } },
        ["created a role role-name=app"] = new() { AuthRoleAdd = new AuthRoleAddRequest { Name = "app" } },
        ["deleted a role role-name=app"] = new() { AuthRoleDelete = new AuthRoleDeleteRequest { Role = "app" } },
        ["granted/updated a permission to a role role-name=app permission-name=READWRITE key=a range-end=b"] = new()
        {
            AuthRoleGrantPermission = new AuthRoleGrantPermissionRequest
            {
                Name = "app",
                Perm = new Permission { PermType = Permission.Types.Type.Readwrite, Key = ByteString.CopyFromUtf8("a"), RangeEnd = ByteString.CopyFromUtf8("b") },
            },
        },
        ["revoked a permission on range role-name=app key=a range-end=b"] = new()
        {
            AuthRoleRevokePermission = new AuthRoleRevokePermissionRequest { Role = "app", Key = ByteString.CopyFromUtf8("a"), RangeEnd = ByteString.CopyFromUtf8("b") },
        },
        ["alarm raised alarm=CORRUPT from=ff"] = new() { Alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Corrupt, MemberID = 255 } },
        ["alarm disarmed alarm=NOSPACE from=ff"] = new() { Alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Deactivate, Alarm = AlarmType.Nospace, MemberID = 255 } },
    };

    public static TheoryData<string> Rows => [.. s_rows.Keys];

    [Theory]
    [MemberData(nameof(Rows))]
    public void Applied_Change_IsTold(string line)
    {
        var lines = new LogLines();
        InternalRaftRequest request = s_rows[line];
        new ChangesInLog(lines.Log).Applied(request.Alarm is null ? ApplyEffects.AuthChanged : ApplyEffects.AlarmsChanged, request.ToByteArray());
        Assert.Equal([line], lines.All);
    }

    [Fact]
    public void Applied_NoSpaceAlarm_TellsTheFix()
    {
        var lines = new LogLines();
        var alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = 255 };
        new ChangesInLog(lines.Log).Applied(ApplyEffects.AlarmsChanged, new InternalRaftRequest { Alarm = alarm }.ToByteArray());
        Assert.Contains("delete keys that are not needed and compact", Assert.Single(lines.All), StringComparison.Ordinal);
    }
}
