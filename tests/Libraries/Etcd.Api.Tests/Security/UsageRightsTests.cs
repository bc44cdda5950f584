using Etcd.Api.Tests.Support;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Space;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests.Security;

public sealed class UsageRightsTests
{
    private const string UsagePath = "/spacepb.Space/Usage";

    [Fact]
    public async Task Usage_UserWithSomeRights_LearnsNothingOfOtherKeys()
    {
        await using SecuredServer server = await SecuredServer.StartAsync(prepare: static async client =>
        {
            foreach (string key in (string[])["app", "app/a", "app/b/c", "app0", "drop", "other/key"])
                await client.CallAsync<PutResponse>(PutPath, Put(key));
        });
        Task<UsageResponse> AskAsync(string prefix, (string, string) caller) =>
            server.Client.CallAsync<UsageResponse>(UsagePath, new UsageRequest { Prefix = Bytes(prefix) }, caller);

        UsageResponse all = await AskAsync("", server.Root), readable = await AskAsync("", server.Ann);
        Assert.Equal((6, false), (all.Total.Keys, all.Partial));
        Assert.Equal((2, true, 0), (readable.Total.Keys, readable.Partial, readable.Rest.Bytes));
        Assert.Equal(["app/b/c", "app/a"], readable.Keys.Select(static row => row.Name.ToStringUtf8()));
        Assert.Equal(all.Prefixes.Where(static row => row.Name.Span.StartsWith("app/"u8)), readable.Prefixes);
        Assert.Equal(readable.Total, (await AskAsync("ap", server.Ann)).Total);
        Assert.Equal(await AskAsync("app/b", server.Root), await AskAsync("app/b", server.Ann));

        // The right to write a key does not show it, and the denial is the same whether or not keys exist.
        foreach (string prefix in (string[])["drop", "other/", "none/", "app0"])
        {
            Assert.Equal(
                EtcdError.PermissionDenied.Message,
                (await server.Client.StatusAsync(UsagePath, new UsageRequest { Prefix = Bytes(prefix) }, server.Ann)).Message);
        }
    }
}
