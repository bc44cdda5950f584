using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Enrollment.Joining;

/// <summary>Turns authentication on in a new cluster, with a root that has no password: only its certificate is accepted.</summary>
internal static class RootAccount
{
    /// <summary>May be repeated after a crash at any point.</summary>
    /// <exception cref="BootException">A step was rejected.</exception>
    public static async Task CreateAsync(IMember member, CancellationToken cancellationToken)
    {
        string root = Identity.Server.UserName;
        if (!member.Auth.Current.Users.ContainsKey(root))
            await ProposeAsync(RequestKind.AuthUserAdd, new AuthUserAddRequest { Name = root, Options = new() { NoPassword = true } });
        if (!member.Auth.Current.Roles.ContainsKey(root))
            await ProposeAsync(RequestKind.AuthRoleAdd, new AuthRoleAddRequest { Name = root });
        if (!member.Auth.Current.HasRole(root, root))
            await ProposeAsync(RequestKind.AuthUserGrantRole, new AuthUserGrantRoleRequest { User = root, Role = root });
        if (!member.Auth.Current.Enabled)
            await ProposeAsync(RequestKind.AuthEnable, new AuthEnableRequest());

        async Task ProposeAsync(RequestKind kind, IMessage request)
        {
            try
            {
                if ((await member.ProposeAsync(kind, request.ToByteArray(), Identity.Server, cancellationToken)).Error is { } error)
                    throw new EtcdException(error);
            }
            catch (EtcdException failure)
            {
                throw new BootException(
                    $"cannot turn authentication on: {failure.Message}", "check the disk, and start again", cause: failure);
            }
        }
    }
}
