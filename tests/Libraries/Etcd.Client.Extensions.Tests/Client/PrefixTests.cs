using Etcd.Protocol.Auth;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Space;
using Etcd.Testing;
using Google.Protobuf;
using static Etcd.Client.Extensions.Tests.Client.Waiting;

namespace Etcd.Client.Extensions.Tests.Client;

/// <summary>A client with the prefix <c>/app/</c>, whose user may use no other key.</summary>
public sealed class PrefixTests : IAsyncLifetime
{
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);

    private EtcdTestServer _etcd = null!;
    private EtcdClient _root = null!, _app = null!;

    public async ValueTask InitializeAsync()
    {
        _etcd = await EtcdTestServer.StartAsync(Cancellation);
        await _etcd.EnableAuthenticationAsync(("app", Permission.Types.Type.Readwrite, KeyRange.Prefix("/app/")));
        (_root, _app) = (Connect("root", ""), Connect("app", "?prefix=/app/"));
        foreach (string neighbour in (string[])["/app", "/app0", "a"])
            await _root.Kv.PutAsync(neighbour, "other", Cancellation);
    }

    public ValueTask DisposeAsync()
    {
        _root.Dispose();
        _app.Dispose();
        return _etcd.DisposeAsync();
    }

    [Fact]
    public async Task Keys_GetThePrefix_AndReturnWithoutIt()
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("a"), PrevKv = true };
        await _app.Kv.PutAsync(put, Cancellation);

        PutResponse again = await _app.Kv.PutAsync(put, Cancellation);
        TxnResponse txn = await _app.Kv.Txn().If(Condition.Unchanged((await _app.Kv.GetAsync("a", Cancellation))!))
            .Then(Operation.Put("b", "2"), Operation.Range(KeyRange.From("a"))).CommitAsync(Cancellation);

        Assert.Equal("a", again.PrevKv.KeyAsString());
        Assert.Equal(["a", "b"], txn.KeyValues().Select(static pair => pair.KeyAsString()));
        Assert.Equal(["/app", "/app/a", "/app/b", "/app0", "a"], await KeysAsync(_root));
        Assert.Equal(2, (await _app.Maintenance.UsageAsync(new UsageRequest(), _app.Endpoints[0], Cancellation)).Keys.Count);
        var all = new DeleteRangeRequest { Key = KeyRange.All.Key, RangeEnd = KeyRange.All.End, PrevKv = true };
        Assert.Equal(["a", "b"], (await _app.Kv.DeleteAsync(all, Cancellation)).PrevKvs.Select(static pair => pair.KeyAsString()));
        Assert.Equal(["/app", "/app0", "a"], await KeysAsync(_root));
    }

    [Fact]
    public async Task ReadAll_BeyondItsFirstPage_HasEachKeyOnce()
    {
        string[] keys = [.. Enumerable.Range(1000, 1100).Select(static number => $"k{number}")];
        foreach (string[] batch in keys.Chunk(100))
            await _app.Kv.Txn().Then([.. batch.Select(static key => Operation.Put(key, ""))]).CommitAsync(Cancellation);

        Assert.Equal(keys, await KeysAsync(_app));
    }

    [Fact]
    public async Task Watch_OfAllKeys_SeesOnlyItsOwn_AlsoAfterARestart()
    {
        await _app.Kv.PutAsync("a", "1", Cancellation);
        await using IAsyncEnumerator<KeyChange> changes =
            _app.WatchFromAsync(KeyRange.All, 1, Cancellation).GetAsyncEnumerator(Cancellation);
        await changes.MoveNextAsync().Soon();
        Assert.Equal("a", changes.Current.Key);

        await _etcd.RestartAsync(Cancellation);
        await _root.Kv.GetAsync("a", Cancellation); // A write on the broken connection would not be repeated.
        await _root.Kv.Txn().Then(Operation.Put("/app0", ""), Operation.Put("/app/b", "")).CommitAsync(Cancellation);

        await changes.MoveNextAsync().Soon();
        Assert.Equal("b", changes.Current.Key);
    }

    [Fact]
    public async Task LockAndLeader_ShareTheirQueue_WithAClientThatNamesTheWholeKey()
    {
        IEtcdLock held = await _root.LockAsync("/app/job", cancellationToken: Cancellation);
        Assert.Null(await _app.TryLockAsync("job", cancellationToken: Cancellation));
        Task leading = _app.RunAsLeaderAsync("job", LeadAsync, new LeaderOptions { Value = "me" }, Cancellation);
        await _root.QueuedAsync("/app/job", 2);

        await held.DisposeAsync();

        await leading.Soon();

        async Task LeadAsync(IEtcdOwnership leadership, CancellationToken cancellationToken)
        {
            Assert.True((await _app.Kv.Txn().If(leadership.IsOwner()).CommitAsync(cancellationToken)).Succeeded);
            Assert.Equal("me", await _app.GetLeaderAsync("job", cancellationToken));
            Assert.Equal("me", await _root.GetLeaderAsync("/app/job", cancellationToken));
        }
    }

    [Fact]
    public async Task Lease_WithAKeyOutsideThePrefix_HidesItAndIsNotRevokedAsEmpty()
    {
        using EtcdClient client = Connect("root", "?prefix=/app/");
        await client.Kv.PutAsync("code", "1", s_hour, Cancellation);
        long lease = (await client.Kv.GetAsync("code", Cancellation))!.Lease;
        await _root.Kv.PutWithLeaseAsync("outside", "kept", lease, Cancellation);
        Assert.Equal(["code"], (await client.Lease.TimeToLiveAsync(lease, withKeys: true, Cancellation)).KeysAsStrings());

        await client.Kv.PutAsync("code", "2", s_hour, Cancellation);

        Assert.Equal("kept", await _root.Kv.GetStringAsync("outside", Cancellation));
    }

    [Fact]
    public async Task PermissionError_NamesTheWholeKeys()
    {
        using EtcdClient wrong = Connect("app", "?prefix=/shop/"), bare = Connect("app", "");

        await DeniedAsync("key \"/shop/a\\n\"", wrong.Kv.PutAsync("a\n", "", Cancellation));
        await DeniedAsync("all keys", bare.Kv.DeleteAsync(KeyRange.All, Cancellation));
        await DeniedAsync("keys from \"a\" to \"c\"", bare.Kv.RangeAsync(KeyRange.Between("a", "c"), Cancellation));
        var stream = new RangeRequest { Key = ByteString.CopyFromUtf8("a") };
        await DeniedAsync("key \"/shop/a\"", wrong.Kv.RangeStreamAsync(stream, Cancellation).FirstAsync(Cancellation).AsTask());
        await DeniedAsync("prefix \"/shop/a/\"", wrong.WatchPrefixAsync("a/", Cancellation).FirstAsync(Cancellation).AsTask());
        await DeniedAsync(", prefix \"job/\"", bare.LockAsync("job", cancellationToken: Cancellation));
        Transaction many = bare.Kv.Txn().Then([.. Enumerable.Range(1, 7).Select(static key => Operation.Put($"{key}", ""))]);
        await DeniedAsync("key \"4\", key \"5\" and 2 more", many.CommitAsync(Cancellation));

        static async Task DeniedAsync(string keys, Task call)
        {
            var problem = await Assert.ThrowsAnyAsync<EtcdClientException>(() => call.Soon());
            Assert.EndsWith(EtcdError.PermissionDenied.Message, problem.Description, StringComparison.Ordinal);
            Assert.EndsWith(keys, problem.Message, StringComparison.Ordinal);
        }
    }

    private static async Task<string[]> KeysAsync(EtcdClient client) =>
        await client.Kv.ReadAllAsync(KeyRange.All, Cancellation).Select(static pair => pair.KeyAsString()).ToArrayAsync(Cancellation);

    private EtcdClient Connect(string user, string settings) => new($"etcd://{user}:secret@{new Uri(_etcd.Endpoint).Authority}{settings}");
}
