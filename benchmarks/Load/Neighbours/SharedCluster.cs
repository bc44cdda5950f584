using Etcd.Client;
using Etcd.Protocol.Auth;

namespace Etcd.Benchmarks.Load.Neighbours;

/// <summary>One member of a cluster that two applications share. Each has a user, a prefix and a certificate of its own.</summary>
/// <param name="folder">Has <c>ca.pem</c>, and a certificate and a key for each user and for root.</param>
internal sealed class SharedCluster(string endpoint, string folder)
{
    public const string Careless = "careless", Neighbour = "neighbour", Password = "password";

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(1);

    public static string PrefixOf(string user) => $"/{user}/";

    public EtcdClientOptions OptionsOf(string user) => new EtcdClientOptions { Endpoints = [endpoint], RequestTimeout = s_timeout }
        .WithTls(Path.Combine(folder, "ca.pem"), Path.Combine(folder, $"{user}.pem"), Path.Combine(folder, $"{user}.key"));

    public async Task EnableAuthAsync()
    {
        using var root = new EtcdClient(OptionsOf("root"));
        foreach (string user in (string[])[Careless, Neighbour, "root"])
        {
            await root.Auth.UserAddAsync(user, user == Careless ? Password : null);
            await root.Auth.RoleAddAsync(user);
            await root.Auth.UserGrantRoleAsync(user, user);
            if (user != "root")
                await root.Auth.RoleGrantPermissionAsync(user, Permission.Types.Type.Readwrite, KeyRange.Prefix(PrefixOf(user)));
        }
        await root.Auth.EnableAsync();
    }

    /// <summary>Whether a server or the network is the cause, and not a bug of the driver.</summary>
    public static bool IsFailure(Exception problem) =>
        problem is EtcdClientException or Grpc.RpcException or IOException or TimeoutException or OperationCanceledException;
}
