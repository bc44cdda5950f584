using Etcd.Client.V2;
using Etcd.TestKit;

namespace Etcd.Client.Tests.V2;

/// <summary>The v2 client with a real server.</summary>
[SystemTest]
public sealed class V2ClientTests
{
    private static readonly Uri s_dead = new("http://127.0.0.1:1");

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Request_FirstEndpointIsDead_GoesToTheNextAndStaysThere()
    {
        await using RealEtcd server = await RealEtcd.StartAsync("--enable-v2");
        var alive = new Uri("http://" + server.Endpoint);
        List<string> asked = [];
        using var client = new V2Client(new V2ClientOptions { Endpoints = [s_dead, alive], OnRequest = sent => asked.Add(new Uri(sent.Url).Authority) });

        V2Response written = await client.Keys.SetAsync("a", "1", new V2SetOptions(), Cancelled);
        V2Response read = await client.Keys.GetAsync("a", new V2GetOptions(IsQuorum: true), Cancelled);

        Assert.Equal(("set", "/a", "1", null), (written.Action, written.Node.Key, written.Node.Value, written.PreviousNode));
        Assert.Equal(written.Node, read.Node);
        Assert.Equal([s_dead.Authority, alive.Authority, alive.Authority], asked);

        Assert.True(await client.SyncEndpointsAsync(Cancelled));
        Assert.Equal([alive], client.Endpoints);
    }

    [Fact]
    public async Task Create_FirstEndpointIsDead_IsNotSentTwice()
    {
        await using RealEtcd server = await RealEtcd.StartAsync("--enable-v2");
        using var client = new V2Client(new V2ClientOptions { Endpoints = [s_dead, new Uri("http://" + server.Endpoint)] });
        var create = new V2SetOptions { MustExist = false };

        V2EndpointException failure = await Assert.ThrowsAsync<V2EndpointException>(() => client.Keys.SetAsync("once", "1", create, Cancelled));

        Assert.True(failure.IsUnreachable);
        Assert.Equal("dial tcp 127.0.0.1:1: connect: connection refused", failure.Message);
        // The caller may try again, and then it is the next one's turn.
        Assert.Equal("create", (await client.Keys.SetAsync("once", "1", create, Cancelled)).Action);
        V2Exception refusal = await Assert.ThrowsAsync<V2Exception>(() => client.Keys.SetAsync("once", "1", create, Cancelled));
        Assert.StartsWith("105: Key already exists (/once) [", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Watch_FromThePast_TellsEveryEventOnce()
    {
        await using RealEtcd server = await RealEtcd.StartAsync("--enable-v2");
        using var client = new V2Client(new V2ClientOptions { Endpoints = [new Uri("http://" + server.Endpoint)] });
        V2Response first = await client.Keys.SetAsync("w/0", "0", new V2SetOptions(), Cancelled);
        V2Watcher watcher = client.Keys.Watch("w", first.Node.ModifiedIndex, isRecursive: true);
        for (int i = 1; i <= 3; i++)
            await client.Keys.CreateInOrderAsync("w/queue", $"{i}", timeToLiveSeconds: 0, Cancelled);
        await client.Keys.DeleteAsync("w/0", new V2DeleteOptions { PreviousValue = "0" }, Cancelled);

        List<string> events = [];
        for (int i = 0; i < 4; i++)
        {
            V2Response change = await watcher.NextAsync(Cancelled);
            events.Add($"{change.Action} {change.Node.Value}{change.PreviousNode?.Value}");
        }

        Assert.Equal(["create 1", "create 2", "create 3", "compareAndDelete 0"], events);
    }
}
