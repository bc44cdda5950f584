using Etcd.Api.Admission;
using Etcd.Api.Certificates;
using Etcd.Api.Tests.Support;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Rpc;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests.Security;

/// <summary>Which of the stored quotas of clients are in force.</summary>
public sealed class ClientQuotaTests
{
    private const string App = "client:app:0123456789abcdef", Other = "client:other:0123456789abcdef", Quotas = "etcd:quotas";

    [Fact]
    public async Task Read_WhileUsersChange_HasTheSmallestFiguresOfTheClientsThatExist()
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        var quotas = new ClientQuotas(server.Server.Member);
        Assert.Empty(quotas.Read());
        await server.AddUserAsync("app", App);
        await server.AddUserAsync("other", Other);
        await server.ManageAsync("RoleAdd", new AuthRoleAddRequest { Name = Quotas });
        foreach (string line in (string[])
            [$"v1/{App}=100+9+a", $"v1/{Other}=200+5+a", $"v1/{Other}=+1+b", "v1/client:app:ffffffffffffffff=1+1+a", $"v2/{App}=1+1+a"])
        {
            await server.ManageAsync(
                "RoleGrantPermission", new AuthRoleGrantPermissionRequest { Name = Quotas, Perm = new Permission { Key = Bytes(line) } });
        }

        IReadOnlyList<PrefixQuota> first = quotas.Read();
        Assert.Equal([new("a", 100, 5), new("b", null, 1)], first);
        await server.AddUserAsync("third", "third");
        Assert.Same(first, quotas.Read());
        await server.ManageAsync("UserDelete", new AuthUserDeleteRequest { Name = "other" });
        Assert.Equal([new("a", 100, 9)], quotas.Read());
    }
}
