using Etcd.Client.Connections;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;
using Google.Protobuf;

namespace Etcd.Client.Tests.Real;

/// <summary>A server that returns with an earlier copy of its data directory, which has the client's leases.</summary>
[SystemTest]
public sealed class RestoredServerTests : IDisposable
{
    private readonly TempDirectory _backup = new();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public void Dispose() => _backup.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Token_FromAfterTheBackup_IsReplaced(bool isIdle)
    {
        await using RealEtcd server = await RealEtcd.StartAsync();
        await AuthTests.EnableAsync(server);
        await BackUpAsync(server);
        using EtcdClient writer = new($"etcd://root:secret@{server.Endpoint}"), client = new($"etcd://root:secret@{server.Endpoint}");
        for (int i = 0; i < 20; i++)
            await writer.Kv.PutAsync("key", "lost", Cancelled);
        Assert.Equal("lost", await client.Kv.GetStringAsync("key", Cancelled));
        await server.StopAsync();
        Task<string?>? waiting = isIdle ? null : client.Kv.GetStringAsync("key", Cancelled);

        await RestoreAsync(server);

        Assert.Null(await (waiting ?? client.Kv.GetStringAsync("key", Cancelled)).WaitAsync(Wait.Limit, Cancelled));
    }

    /// <summary>A login needs a quorum, and this read does not.</summary>
    [Fact]
    public async Task SerializableRead_AfterALostConnection_TriesItsTokenFirst()
    {
        await using RealEtcd server = await RealEtcd.StartAsync();
        await AuthTests.EnableAsync(server);
        var faults = new FaultyCalls();
        EtcdClientOptions options = EtcdClientOptions.Parse($"etcd://root:secret@{server.Endpoint}");
        using var client = new EtcdClient(options with { Interceptors = [faults] });
        await client.Kv.PutAsync("key", "kept", Cancelled);
        await server.StopAsync();
        await server.StartAgainAsync();
        faults.Requests.Clear();

        await client.Kv.RangeAsync(new RangeRequest { Key = ByteString.CopyFromUtf8("key"), Serializable = true }, Cancelled);

        Assert.IsType<RangeRequest>(faults.Requests.First());
    }

    [Fact]
    public async Task Session_IsLostOnlyIfItsKeyIsGone()
    {
        await using RealEtcd server = await RealEtcd.StartAsync();
        using var client = new EtcdClient(server.Endpoint);
        await using Session early = await StartSessionAsync(client);
        await using Session late = await StartSessionAsync(client);
        await new EtcdMutex(early, "kept").LockAsync(Cancelled);
        await BackUpAsync(server);
        await new EtcdMutex(late, "gone").LockAsync(Cancelled);
        await WaitUntilWatchesHaveBegunAsync(server, client, 2);

        await RestoreAsync(server);

        await Wait.UntilAsync(() => late.Lost.IsCancellationRequested);
        await WipedServerTests.WaitForWatchersAsync(server, 1);
        Assert.False(early.Lost.IsCancellationRequested);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Holders_BehindAKeyThatTheRestoreBringsBack_AreLost(bool isOvertaken)
    {
        await using RealEtcd server = await RealEtcd.StartAsync();
        using var client = new EtcdClient(server.Endpoint);
        await using Session first = await StartSessionAsync(client), second = await StartSessionAsync(client),
            third = await StartSessionAsync(client);
        EtcdMutex[] earlier = [new(first, "lock"), new(first, "mutex"), new(first, "election")];
        await Task.WhenAll(earlier.Select(static mutex => mutex.LockAsync(Cancelled)));
        Task<IEtcdLock> locking = client.LockAsync("lock", new LockOptions { TimeToLive = TimeSpan.FromHours(1) }, Cancelled);
        Task[] waiting =
        [
            new EtcdMutex(second, "mutex").LockAsync(Cancelled),
            new Election(client, "election").CampaignAsync(third, ByteString.Empty, Cancelled),
        ];
        await WipedServerTests.WaitForWatchersAsync(server, 6);
        await BackUpAsync(server);
        await Task.WhenAll(earlier.Select(static mutex => mutex.UnlockAsync(Cancelled)));
        await Task.WhenAll(waiting);
        await using IEtcdLock held = await locking;

        await RestoreAsync(server, isOvertaken);

        await Wait.UntilAsync(() => new[] { held.Lost, second.Lost, third.Lost }.All(static lost => lost.IsCancellationRequested));
        // The keys of the later holders are gone, so their guarded writes fail.
        Assert.Equal([first.LeaseId], (await client.Kv.RangeAsync(KeyRange.Prefix(""), Cancelled)).Kvs
            .Select(static pair => pair.Lease).Where(static lease => lease != 0).Distinct());
    }

    [Fact]
    public async Task Session_AfterARestoreThatHasOvertakenItsRevision_IsLostOnlyIfItsKeyIsGone()
    {
        await using RealEtcd server = await RealEtcd.StartAsync();
        using var client = new EtcdClient(server.Endpoint);
        await using Session early = await StartSessionAsync(client), late = await StartSessionAsync(client),
            replacing = await StartSessionAsync(client);
        await early.PutAsync("kept", "", Cancelled);
        await client.Kv.PutAsync("replaced", "", Cancelled);
        await BackUpAsync(server);
        await late.PutAsync("gone", "", Cancelled);
        await replacing.PutAsync("replaced", "", Cancelled);
        await WaitUntilWatchesHaveBegunAsync(server, client, 3);

        await RestoreAsync(server, isOvertaken: true);

        await Wait.UntilAsync(() => late.Lost.IsCancellationRequested && replacing.Lost.IsCancellationRequested);
        await WipedServerTests.WaitForWatchersAsync(server, 1);
        Assert.False(early.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task WaitForADelete_ThatBeginsWithoutAConnection_AsksForANewRead()
    {
        await using RealEtcd server = await RealEtcd.StartAsync();
        using var client = new EtcdClient(server.Endpoint);
        long revision = (await client.Kv.PutAsync("key", "", Cancelled)).Header.Revision;
        await server.StopAsync();

        Task<long?> waiting = client.Watch.WaitForDeleteAsync(ByteString.CopyFromUtf8("key"), revision + 1, Cancelled);
        await Wait.UntilAsync(() => ((IConnection)client.Invoker).FailedOpenings > 0);
        await server.StartAgainAsync();

        Assert.Equal(revision, await waiting.WaitAsync(Wait.Limit, Cancelled));
    }

    [Fact]
    public async Task Session_WhoseKeyIsDeletedWhileItHasNoConnection_GoesOn()
    {
        await using RealEtcd server = await RealEtcd.StartAsync();
        var calls = new FaultyCalls();
        using var client = new EtcdClient(new EtcdClientOptions { Endpoints = [server.Endpoint], Interceptors = [calls] });
        await using Session session = await StartSessionAsync(client);
        await session.PutAsync("key", "", Cancelled);
        await WaitUntilWatchesHaveBegunAsync(server, client, 1);
        await server.StopAsync();

        await WriteUnseenAsync(server, static other => other.Kv.DeleteAsync("key", Cancelled));
        await server.StartAgainAsync();

        await Wait.UntilAsync(() => calls.Requests.Any(static request => request is RangeRequest { Revision: > 0 }));
        await session.PutAsync("next", "", Cancelled);
        await WipedServerTests.WaitForWatchersAsync(server, 1);
        Assert.False(session.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Watch_ThatFollowsAReadFromBeforeTheRestore_Throws_AndLaterOnesWork()
    {
        await using RealEtcd server = await RealEtcd.StartAsync();
        using var client = new EtcdClient(server.Endpoint);
        await BackUpAsync(server);
        await client.Kv.PutAsync("key", "lost", Cancelled);
        RangeResponse stale = await client.Kv.RangeAsync("key", Cancelled);
        await RestoreAsync(server);
        RangeResponse fresh = await client.Kv.RangeAsync("key", Cancelled);
        Task<KeyChange> FirstChangeAsync(long revision) =>
            client.WatchFromAsync("key", revision, Cancelled).FirstAsync(Cancelled).AsTask().WaitAsync(Wait.Limit, Cancelled);

        var problem = await Assert.ThrowsAsync<EtcdClientException>(() => FirstChangeAsync(stale.Header.Revision + 1));

        Assert.StartsWith("the revision went back from 2 to 1", problem.Cause, StringComparison.Ordinal);
        await WipedServerTests.WaitForWatchersAsync(server, 0);
        Task<KeyChange> afterFresh = FirstChangeAsync(fresh.Header.Revision + 1), ofTheFuture = FirstChangeAsync(4);
        await WipedServerTests.WaitForWatchersAsync(server, 2);
        for (int revision = 2; revision <= 4; revision++)
            await client.Kv.PutAsync("key", $"{revision}", Cancelled);
        Assert.Equal(("2", "4"), ((await afterFresh).Value, (await ofTheFuture).Value));
    }

    [Fact]
    public async Task Recipes_AfterARestoreUnderANewClusterId_GoOn()
    {
        await using RealEtcd server = await RealEtcd.StartAsync();
        // A client reports the new ID once, so each recipe needs a client of its own.
        using EtcdClient holder = new(server.Endpoint), waiter = new(server.Endpoint), candidate = new(server.Endpoint),
            observer = new(server.Endpoint), idle = new(server.Endpoint), renewer = new(server.Endpoint);
        await using IEtcdLock held = await holder.LockAsync("job", new() { TimeToLive = TimeSpan.FromHours(1) }, Cancelled);
        Task<IEtcdLock> waiting = waiter.LockAsync("job", new() { TimeToLive = TimeSpan.FromHours(1) }, Cancelled);
        await WipedServerTests.WaitForWatchersAsync(server, 2);
        Task leading = candidate.RunAsLeaderAsync("job", static (_, _) => Task.CompletedTask, null, Cancelled);
        await using IAsyncEnumerator<RangeResponse> leaders =
            new Election(observer, "job").ObserveAsync(Cancelled).GetAsyncEnumerator(Cancelled);
        await leaders.MoveNextAsync();
        Task<bool> observing = leaders.MoveNextAsync().AsTask();
        await WipedServerTests.WaitForWatchersAsync(server, 4);
        await idle.Kv.GetAsync("key", Cancelled);
        long lease = (await renewer.Lease.GrantAsync(TimeSpan.FromHours(1), Cancelled)).ID;

        await RestoreUnderANewIdAsync(server);

        Assert.True(await observing.WaitAsync(Wait.Limit, Cancelled));
        Assert.Equal(lease, (await renewer.Lease.KeepAliveAsync(lease, Cancelled).FirstAsync(Cancelled)).ID);
        await (await idle.LockAsync("other", cancellationToken: Cancelled)).DisposeAsync();
        Assert.False(held.Lost.IsCancellationRequested);
        await held.DisposeAsync();
        await (await waiting.WaitAsync(Wait.Limit, Cancelled)).DisposeAsync();
        await leading.WaitAsync(Wait.Limit, Cancelled);
    }

    private async Task RestoreUnderANewIdAsync(RealEtcd server)
    {
        string etcdctl = RealTool.Require("etcdctl", "etcd-client"), snapshot = _backup.Combine("snapshot");
        RealTool.Run(etcdctl, ["--endpoints", server.Endpoint, "snapshot", "save", snapshot]).Succeeded();
        await server.StopAsync();
        Directory.Delete(server.DataDirectory, recursive: true);
        RealTool.Run(etcdctl, [
            "snapshot", "restore", snapshot, "--data-dir", server.DataDirectory, "--name", server.Name, "--initial-cluster-token", "second",
            "--initial-cluster", $"{server.Name}={server.PeerUrl}", "--initial-advertise-peer-urls", server.PeerUrl]).Succeeded();
        await server.StartAgainAsync();
    }

    private async Task BackUpAsync(RealEtcd server)
    {
        await server.StopAsync();
        RealTool.Run("cp", ["-R", server.DataDirectory, _backup.Combine("data")]).Succeeded();
        await server.StartAgainAsync();
    }

    /// <param name="isOvertaken">The revision passes the old one before a client can connect.</param>
    private async Task RestoreAsync(RealEtcd server, bool isOvertaken = false)
    {
        await server.StopAsync();
        Directory.Delete(server.DataDirectory, recursive: true);
        Directory.Move(_backup.Combine("data"), server.DataDirectory);
        if (isOvertaken)
            await WriteUnseenAsync(server, static other => Task.WhenAll(Enumerable.Range(0, 20).Select(_ => other.Kv.PutAsync("x", ""))));
        await server.StartAgainAsync();
    }

    /// <summary>Changes a stopped server's data through a server at another address.</summary>
    private static async Task WriteUnseenAsync(RealEtcd stopped, Func<EtcdClient, Task> write)
    {
        await using RealEtcd elsewhere = await RealEtcd.StartAsync($"--data-dir={stopped.DataDirectory}");
        using var client = new EtcdClient(elsewhere.Endpoint);
        await write(client);
        await elsewhere.StopAsync();
    }

    private static Task<Session> StartSessionAsync(EtcdClient client) => Session.StartAsync(client, ttlSeconds: 3600, Cancelled);

    private static async Task WaitUntilWatchesHaveBegunAsync(RealEtcd server, EtcdClient client, int count)
    {
        await WipedServerTests.WaitForWatchersAsync(server, count);
        // It shares its stream with those, so they have their responses once it has an event.
        await client.WatchFromAsync(KeyRange.Prefix(""), 1, Cancelled).FirstAsync(Cancelled);
    }
}
