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
        await using Session early = await Session.StartAsync(client, ttlSeconds: 3600, Cancelled);
        await using Session late = await Session.StartAsync(client, ttlSeconds: 3600, Cancelled);
        await new EtcdMutex(early, "kept").LockAsync(Cancelled);
        await BackUpAsync(server);
        await new EtcdMutex(late, "gone").LockAsync(Cancelled);
        await WipedServerTests.WaitForWatchersAsync(server, 2);
        // It shares its stream with those two, so they have their responses once it has an event.
        await client.WatchFromAsync(KeyRange.Prefix("gone"), 1, Cancelled).FirstAsync(Cancelled);

        await server.StopAsync();
        await RestoreAsync(server);

        await Wait.UntilAsync(() => late.Lost.IsCancellationRequested);
        await WipedServerTests.WaitForWatchersAsync(server, 1);
        Assert.False(early.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Watch_ThatFollowsAReadFromBeforeTheRestore_Throws_AndLaterOnesWork()
    {
        await using RealEtcd server = await RealEtcd.StartAsync();
        using var client = new EtcdClient(server.Endpoint);
        await BackUpAsync(server);
        await client.Kv.PutAsync("key", "lost", Cancelled);
        RangeResponse stale = await client.Kv.RangeAsync("key", Cancelled);
        await server.StopAsync();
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

    private async Task BackUpAsync(RealEtcd server)
    {
        await server.StopAsync();
        RealTool.Run("cp", ["-R", server.DataDirectory, _backup.Combine("data")]).Succeeded();
        await server.StartAgainAsync();
    }

    private Task RestoreAsync(RealEtcd stopped)
    {
        Directory.Delete(stopped.DataDirectory, recursive: true);
        Directory.Move(_backup.Combine("data"), stopped.DataDirectory);
        return stopped.StartAgainAsync();
    }
}
