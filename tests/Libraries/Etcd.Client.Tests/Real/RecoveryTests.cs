using System.Net;
using System.Net.Sockets;
using Etcd.Client.Tests.Fakes;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;

namespace Etcd.Client.Tests.Real;

/// <summary>Answers that are lost, requests that arrive late, and servers that are not the expected ones.</summary>
public class RecoveryTests(RealEtcdFixture fixture)
{
    private readonly FaultyCalls _faults = new();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact, SystemTest]
    public async Task Lock_AnswerIsLost_IsTaken()
    {
        using EtcdClient client = await FaultyClientAsync();
        await using Session session = await Session.StartAsync(client, 60, Cancelled);
        var mutex = new EtcdMutex(session, "recovery/lost");
        _faults.OnNext(static async send =>
        {
            await send();
            throw FaultyCalls.Broken;
        });

        await mutex.LockAsync(Cancelled);

        Assert.True((await client.Kv.Txn().If(mutex.IsOwner()).CommitAsync(Cancelled)).Succeeded);
    }

    [Fact, SystemTest]
    public async Task Lock_EarlierDeleteArrivesLate_StaysHeld()
    {
        using EtcdClient client = await FaultyClientAsync();
        await using Session session = await Session.StartAsync(client, 60, Cancelled);
        var mutex = new EtcdMutex(session, "recovery/late");
        await mutex.LockAsync(Cancelled);
        using var impatient = new CancellationTokenSource();
        Func<Task>? late = null;
        _faults.OnNext(send =>
        {
            late = send;
            throw FaultyCalls.Broken;
        });
        Task unlocking = mutex.UnlockAsync(impatient.Token);
        await impatient.CancelAsync();
        await Record.ExceptionAsync(() => unlocking);

        await mutex.LockAsync(Cancelled);
        await late!();

        Assert.True((await client.Kv.Txn().If(mutex.IsOwner()).CommitAsync(Cancelled)).Succeeded);
    }

    [Fact, SystemTest]
    public async Task Watch_ReadWasCancelled_TheNextReadResumes()
    {
        using EtcdClient client = await fixture.ClientAsync();
        long start = (await client.Kv.PutAsync("recovery/watch", "1", Cancelled)).Header.Revision;
        await using Watcher watcher = client.Watch.Open("recovery/watch", new WatchOptions { StartRevision = start });
        using var first = new CancellationTokenSource();
        await watcher.NextAsync(first.Token);
        await first.CancelAsync();

        await client.Kv.PutAsync("recovery/watch", "2", Cancelled);

        Assert.Equal("2", (await watcher.NextAsync(Cancelled)).Events.Single().Kv.Value.ToStringUtf8());
    }

    [Fact, SystemTest]
    public async Task Watch_ConnectionBreaksDuringTheFirstWrite_Resumes()
    {
        using EtcdClient plain = await fixture.ClientAsync();
        long start = (await plain.Kv.PutAsync("recovery/write", "1", Cancelled)).Header.Revision;
        using var client = new EtcdClient(new EtcdClientOptions { Endpoints = plain.Endpoints, Interceptors = [new BrokenFirstStream()] });

        await using Watcher watcher = client.Watch.Open("recovery/write", new WatchOptions { StartRevision = start });

        Assert.Single((await watcher.NextAsync(Cancelled)).Events);
    }

    [Fact, SystemTest]
    public async Task Watch_HttpStackSendsTheRequestAgain_Resumes()
    {
        using EtcdClient plain = await fixture.ClientAsync();
        long start = (await plain.Kv.PutAsync("recovery/again", "1", Cancelled)).Header.Revision;
        using var client = new EtcdClient(new EtcdClientOptions
        {
            Endpoints = plain.Endpoints,
            ConfigureChannel = static channel => channel.HttpHandler = new RefusedFirstRequest(channel.HttpHandler!),
        });

        await using Watcher watcher = client.Watch.Open("recovery/again", new WatchOptions { StartRevision = start });

        Assert.Single((await watcher.NextAsync(Cancelled)).Events);
    }

    [Fact, SystemTest]
    public async Task Observe_LeaderIsOlderThanACompaction_ReportsItsNextValue()
    {
        await using RealEtcd server = await RealEtcd.StartAsync();
        using var client = new EtcdClient(server.Endpoint);
        foreach (string key in new[] { "election/leader", "a", "b" })
            await client.Kv.PutAsync(key, "old", Cancelled);
        await client.Kv.CompactAsync(4, isPhysical: false, Cancelled);
        await using IAsyncEnumerator<RangeResponse> leaders = new Election(client, "election").ObserveAsync(Cancelled).GetAsyncEnumerator(Cancelled);
        await leaders.MoveNextAsync();

        await client.Kv.PutAsync("election/leader", "new", Cancelled);

        await leaders.MoveNextAsync();
        Assert.Equal("new", leaders.Current.Kvs[0].Value.ToStringUtf8());
    }

    [Fact, SystemTest]
    public async Task Put_EndpointOfAnotherCluster_IsReportedAndLeftOut()
    {
        using EtcdClient ours = await fixture.ClientAsync();
        await using RealEtcd other = await RealEtcd.StartAsync();
        using var client = new EtcdClient(ours.Endpoints[0], other.Endpoint);
        await client.Kv.PutAsync("recovery/cluster", "ours", Cancelled);

        EtcdClientException problem = await Assert.ThrowsAsync<EtcdClientException>(() => client.Kv.PutAsync("recovery/cluster", "theirs", Cancelled));

        Assert.StartsWith("cluster ID mismatch", problem.Cause, StringComparison.Ordinal);
        Assert.Equal((other.Endpoint, true), (problem.Endpoint, problem.MayHaveBeenCarriedOut));
        using var theirs = new EtcdClient(other.Endpoint);
        Assert.Null(await theirs.Kv.GetStringAsync("recovery/cluster", Cancelled));
        for (int i = 0; i < 4; i++)
            Assert.Equal("ours", await client.Kv.GetStringAsync("recovery/cluster", Cancelled));
    }

    [Fact]
    public async Task Put_ServerWasDownAndThenDoesNotAnswer_MayHaveBeenCarriedOut()
    {
        using var server = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        server.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using var client = new EtcdClient(new EtcdClientOptions { Endpoints = [server.LocalEndPoint!.ToString()!], RequestTimeout = TimeSpan.FromMilliseconds(500) });
        await UntilAsync(mayHaveBeenCarriedOut: false);

        server.Listen();

        await UntilAsync(mayHaveBeenCarriedOut: true);

        // A call may end before the client has tried to connect.
        async Task UntilAsync(bool mayHaveBeenCarriedOut)
        {
            for (int calls = 0; (await Assert.ThrowsAsync<EtcdClientException>(() => client.Kv.PutAsync("a", "b", Cancelled))).MayHaveBeenCarriedOut != mayHaveBeenCarriedOut; calls++)
                Assert.InRange(calls, 0, 60);
        }
    }

    private async Task<EtcdClient> FaultyClientAsync()
    {
        using EtcdClient plain = await fixture.ClientAsync();
        return new EtcdClient(new EtcdClientOptions { Endpoints = plain.Endpoints, Interceptors = [_faults] });
    }
}
