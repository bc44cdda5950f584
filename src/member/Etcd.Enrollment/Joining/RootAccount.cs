using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Enrollment.Joining;

/// <summary>Turns authentication on in a new cluster.</summary>
internal static class RootAccount
{
    /// <summary>May be repeated after a crash at any point.</summary>
    /// <param name="password">Empty for none: only root's certificate is accepted then.</param>
    /// <exception cref="BootException">A step was rejected.</exception>
    public static async Task CreateAsync(IMember member, string password, CancellationToken cancellationToken)
    {
        string root = Identity.Server.UserName;
        if (!member.Auth.Current.Users.ContainsKey(root))
        {
            string hash = password.Length > 0 ? await member.HashPasswordAsync(password, cancellationToken) : "";
            var user = new AuthUserAddRequest { Name = root, HashedPassword = hash, Options = new() { NoPassword = hash.Length == 0 } };
            await ProposeAsync(RequestKind.AuthUserAdd, user);
        }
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
                await member.ProposeAsServerAsync(kind, request, cancellationToken);
            }
            catch (EtcdException failure)
            {
                throw new BootException(
                    $"cannot turn authentication on: {failure.Message}", "check the disk, and start again", cause: failure);
            }
        }
    }
}
