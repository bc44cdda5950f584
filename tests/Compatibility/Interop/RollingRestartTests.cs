using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using Etcd.Client;
using Etcd.Protocol.Errors;
using Etcd.TestKit;
using Etcd.TestKit.Processes;
using Interop.Servers;

namespace Interop;

/// <summary>Clients of the very member that stops lose nothing, if they know another.</summary>
public sealed class RollingRestartTests : IDisposable
{
    private const string Json = "application/json", Lock = """{"name":"bG9jaw=="}""";

    private readonly ProcessCluster _cluster = new([EtcdProgram.Ours, EtcdProgram.Ours, EtcdProgram.Ours]);
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private volatile bool _isOver;

    // On a busy machine its port opens before it is ready, and it then cuts the connections of v2 clients.
    private volatile EtcdProcess? _starting;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _http.Dispose();
        _cluster.Dispose();
    }

    [Fact]
    public async Task EveryWayIn_WhileEachMemberRestarts_AppliesEachWriteOnce()
    {
        using FrontProcess proxy = new(EtcdProgram.Ours, "grpc-proxy", "--endpoints", _cluster.Endpoints);
        using FrontProcess gateway = new(EtcdProgram.Ours, "gateway", "--endpoints", _cluster.Endpoints);
        using EtcdClient direct = new(_cluster.Endpoints.Split(',')), proxied = new(proxy.Endpoint), passed = new(gateway.Endpoint);
        long lease = (await direct.Lease.GrantAsync(TimeSpan.FromMinutes(5), Cancellation)).ID;
        Func<Task>[] puts =
        [
            .. new[] { direct, proxied, passed }.Select(static client => (Func<Task>)(() => client.Kv.PutAsync("k", "v", Cancellation))),
            () => PostAnywhereAsync("v3/kv/put", """{"key":"aw=="}""", Json),
        ];
        Func<Task>[] others =
        [
            () => PostAnywhereAsync("v2/keys/queue", "value=v", "application/x-www-form-urlencoded"),
            () => PostAnywhereAsync("v3/lease/keepalive", $$"""{"ID":"{{lease}}"}""", Json),
            () => proxied.Lease.KeepAliveOnceAsync(lease, Cancellation),
            async () => await PostAnywhereAsync("v3/lock/unlock", await PostAnywhereAsync("v3/lock/lock", Lock, Json), Json),
        ];
        Task<int[]> writing = Task.WhenAll(puts.Select(RepeatAsync)), calling = Task.WhenAll(others.Select(RepeatAsync));

        foreach (EtcdProcess member in _cluster.Members)
        {
            await Task.Delay(500, Cancellation);
            await Task.Factory.StartNew(() => Restart(member), Cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
        _isOver = true;

        await calling;
        Assert.Equal((await writing).Sum(), (await direct.Kv.GetAsync("k", Cancellation))!.Version);
    }

    [Fact]
    public async Task WaiterForALock_ItsMemberStops_LeavesTheQueueAndIsToldToRetry()
    {
        await PostAnywhereAsync("v3/lock/lock", Lock, Json);
        Task<string> waiting = PostAsync(_cluster.Members[0], "v3/lock/lock", Lock, Json);
        using var client = new EtcdClient(_cluster.Members[1].Endpoint);
        await Wait.UntilAsync(async () => await CountWaitersAsync() >= 2 || waiting.IsCompleted);

        _cluster.Members[0].Stop();

        Assert.Equal(EtcdError.NotReady.Message, (string?)JsonNode.Parse(await waiting)!["message"]);
        Assert.Equal(1, await CountWaitersAsync());

        async Task<long> CountWaitersAsync() => (await client.Kv.RangeAsync(KeyRange.Prefix("lock/"), Cancellation)).Count;
    }

    [Fact]
    public async Task QuietWatch_HistoryIsCompactedAndItsMemberRestarts_Resumes()
    {
        EtcdProcess member = _cluster.Members[0];
        using var client = new EtcdClient(member.Endpoint);
        await client.Kv.PutAsync("quiet", "first", Cancellation);
        using Process go = member.Ctl.Start("watch", "quiet", "--rev", "2");
        try
        {
            await using Watcher ours = client.Watch.Open(KeyRange.Prefix("quiet"), new WatchOptions { StartRevision = 2 });
            await AssertBothSeeAsync(ours, "first");
            Task resumed = AssertBothSeeAsync(ours, "second");
            for (int i = 0; i < 3; i++)
                await client.Kv.PutAsync("other", "v", Cancellation);
            member.Ctl.Run("compaction", "5");
            Restart(member);
            member.Ctl.Run("put", "quiet", "second");
            await resumed;
        }
        finally
        {
            go.Kill();
        }

        async Task AssertBothSeeAsync(Watcher ours, string value)
        {
            Assert.Equal(value, Assert.Single((await ours.NextAsync(Cancellation)).Events).Kv.Value.ToStringUtf8());
            while (await go.StandardOutput.ReadLineAsync(Cancellation) is var line && line != value)
                Assert.NotNull(line);
        }
    }

    private void Restart(EtcdProcess member)
    {
        member.Stop();
        _starting = member;
        member.Start();
        _starting = null;
    }

    private async Task<int> RepeatAsync(Func<Task> call)
    {
        int count = 0;
        for (; !_isOver; count++)
        {
            await call();
            await Task.Delay(5);
        }
        return count;
    }

    /// <summary>Goes to the next member only if nothing was sent.</summary>
    private async Task<string> PostAnywhereAsync(string path, string body, string type)
    {
        for (int place = Random.Shared.Next(_cluster.Members.Count); ; place++)
        {
            EtcdProcess member = _cluster.Members[place % _cluster.Members.Count];
            if (member == _starting)
                continue;
            try
            {
                string text = await PostAsync(member, path, body, type);
                Assert.False(text.Contains("\"message\"", StringComparison.Ordinal), $"{path}: {text}");
                return text;
            }
            catch (HttpRequestException down) when (down.HttpRequestError == HttpRequestError.ConnectionError)
            {
                Cancellation.ThrowIfCancellationRequested();
            }
        }
    }

    private async Task<string> PostAsync(EtcdProcess member, string path, string body, string type)
    {
        using var content = new StringContent(body, Encoding.UTF8, type);
        using HttpResponseMessage response = await _http.PostAsync(new Uri($"http://{member.Endpoint}/{path}"), content, Cancellation);
        return await response.Content.ReadAsStringAsync(Cancellation);
    }
}
