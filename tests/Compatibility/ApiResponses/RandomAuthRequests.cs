using Etcd.Protocol.Auth;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Scheduling;
using Google.Protobuf;

namespace ApiResponses;

/// <summary>Draws the requests of the Auth service, for two users and two roles with rights below <c>x/</c>.</summary>
internal sealed class RandomAuthRequests(SimRandom chance)
{
    /// <param name="maySwitch">Whether it also switches authentication on and off.</param>
    public (string Method, IMessage Request) Next(bool maySwitch)
    {
        (string user, string role, string password) = (Draw("user"), Draw("role"), Draw("secret"));
        var key = ByteString.CopyFromUtf8(chance.OneOf("x/", "x/003"));
        var end = ByteString.CopyFromUtf8(chance.OneOf("", "x/002", "x0", "\0"));
        var permission = new Permission { Key = key, RangeEnd = end, PermType = (Permission.Types.Type)chance.Below(3) };
        return chance.Below(26) switch
        {
            0 or 1 => ("UserAdd", new AuthUserAddRequest { Name = user, Password = password }),
            2 or 3 => ("RoleAdd", new AuthRoleAddRequest { Name = role }),
            4 or 5 or 6 => ("UserGrantRole", new AuthUserGrantRoleRequest { User = user, Role = role }),
            7 or 8 or 9 => ("RoleGrantPermission", new AuthRoleGrantPermissionRequest { Name = role, Perm = permission }),
            10 => ("RoleRevokePermission", new AuthRoleRevokePermissionRequest { Role = role, Key = key, RangeEnd = end }),
            11 => ("UserRevokeRole", new AuthUserRevokeRoleRequest { Name = user, Role = role }),
            12 => ("UserChangePassword", new AuthUserChangePasswordRequest { Name = user, Password = password }),
            13 => ("UserDelete", new AuthUserDeleteRequest { Name = user }),
            14 => ("RoleDelete", new AuthRoleDeleteRequest { Role = role }),
            15 => ("UserGet", new AuthUserGetRequest { Name = user }),
            16 => ("RoleGet", new AuthRoleGetRequest { Role = role }),
            17 => ("UserList", new AuthUserListRequest()),
            18 => ("RoleList", new AuthRoleListRequest()),
            19 => ("AuthStatus", new AuthStatusRequest()),
            20 when maySwitch => ("AuthDisable", new AuthDisableRequest()),
            21 or 22 when maySwitch => ("AuthEnable", new AuthEnableRequest()),
            _ => ("Authenticate", new AuthenticateRequest { Name = user, Password = password }),
        };
    }

    /// <summary>Mostly the same text, so that requests meet. An empty one is invalid in most of them.</summary>
    private string Draw(string kind) => chance.Chance(300) ? "" : $"{kind}{chance.Below(5) / 4}";
}
