using Etcd.Api.Tests.Support;
using Etcd.Foundation;
using Etcd.Protocol.Rpc;
using Etcd.Server;

namespace Etcd.Api.Tests;

public sealed class InvariantTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Request_InWhichAnInvariantFails_StopsTheMember(bool isGrpc)
    {
        var broken = new InvariantException("it cannot be");
        await using ApiServer server =
            await ApiServer.StartAsync(through: member => InterceptedMember.Wrap(member, nameof(IMember.ProposeAsync), _ => throw broken));
        using var body = new StringContent("""{"key":"aw=="}""");
        await Record.ExceptionAsync(() => isGrpc
            ? (Task)server.Client.CallAsync<PutResponse>(Requests.PutPath, Requests.Put("k"))
            : server.Http.PostAsync(new Uri("/v3/kv/put", UriKind.Relative), body, TestContext.Current.CancellationToken));
        Assert.Same(broken, await server.Member.Stopped.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken));
    }
}
