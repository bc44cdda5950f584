using Etcd.Protocol.Auth;
using Etcd.Testing;
using static Etcd.Client.Extensions.Tests.Client.Waiting;

namespace Etcd.Client.Extensions.Tests.Client;

/// <summary>The users of a test server. Each has the password "secret" and a role of its own name.</summary>
internal static class Users
{
    /// <summary>Adds root and the given users, and turns authentication on.</summary>
    public static async Task EnableAuthenticationAsync(
        this EtcdTestServer etcd, params (string Name, Permission.Types.Type Right, KeyRange? Keys)[] users)
    {
        using EtcdClient client = etcd.CreateClient();
        foreach (var (name, right, keys) in users.Append(("root", default, null)))
        {
            await client.Auth.RoleAddAsync(name, Cancellation);
            await client.Auth.UserAddAsync(name, "secret", Cancellation);
            await client.Auth.UserGrantRoleAsync(name, name, Cancellation);
            if (keys is { } granted)
                await client.Auth.RoleGrantPermissionAsync(name, right, granted, Cancellation);
        }
        await client.Auth.EnableAsync(Cancellation);
    }
}
