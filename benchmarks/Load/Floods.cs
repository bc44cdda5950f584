using Etcd.Client;
using Etcd.Protocol.Elections;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using static Etcd.Benchmarks.Load.Shorthand;

namespace Etcd.Benchmarks.Load;

/// <summary>Legal requests that would take many times the memory of a member with 256 MB, if it kept what they ask for. <c>floods</c> sends each kind
/// to a new member and looks whether it lives.</summary>
internal sealed class Floods(string endpoint) : IDisposable
{
    private const string Kv = "/etcdserverpb.KV/", Auth = "/etcdserverpb.Auth/", Watch = "/etcdserverpb.Watch/Watch";
    private const string JsonWatch = """{"create_request":{"key":"aw=="}}""";
    private const int Megabyte = 1 << 20;

    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(2);

    private static readonly Dictionary<string, Func<Floods, Task>> s_kinds = new()
    {
        ["watchers-of-one-value"] = static flood => flood.ThenPutAsync(flood._clients.CallAsync(Watch, WatchOf("k"), 50, 100, reads: true)),
        ["watchers-that-stall"] = static flood => flood.ThenPutAsync(flood._clients.CallAsync(Watch, WatchOf("k"), 2500, 1, reads: false)),
        ["json-watchers-that-stall"] = static flood => flood.ThenPutAsync(flood._clients.SendAsync(Http("POST /v3/watch", JsonWatch), 2500, reads: false)),
        ["websockets-that-stall"] = static flood => flood.ThenPutAsync(flood._clients.SendAsync(WebSocketWatch(), 2500, reads: false)),
        ["watchers-of-own-values"] = static flood => flood.WatchOwnValuesAsync(),
        ["watched-deletion-of-large-values"] = static flood => flood.DeleteWatchedAsync(keys: 300, Megabyte, watchers: 1),
        ["watched-deletion-of-many-keys"] = static flood => flood.DeleteWatchedAsync(keys: 200_000, valueBytes: 10, watchers: 50),
        ["unread-watch-answers"] = static flood => flood._clients.CallAsync(Watch, WatchOf("b", "a"), 1200, 1, reads: false, times: 4000, windowBytes: 0),
        ["observers"] = static flood => flood.ObserveAsync(),
        ["short-lists"] = static flood => flood.AfterPutsAsync(1900, 200, Kv + "Range", new RangeRequest { Key = Text("k"), RangeEnd = Text("l") }, 60, 100),
        ["puts-that-keep-a-value"] = static flood => flood.AfterPutsAsync(1, Megabyte, Kv + "Put", new PutRequest { Key = Text("k0"), IgnoreValue = true, PrevKv = true }, 10, 100),
        ["txn-that-keeps-values"] = static flood => flood.AfterPutsAsync(128, 1_400_000, Kv + "Txn", Txn(128, static i => new() { RequestPut = new() { Key = Text($"k{i}"), IgnoreValue = true } }), 1, 1),
        ["txns-of-many-reads"] = static flood => flood.AfterPutsAsync(1, 100, Kv + "Txn", Txn(40, static _ => new() { RequestTxn = Txn(40, static _ => new() { RequestRange = new() { Key = Text("k0") } }) }), 500, 3),
        ["reads-that-stall-amid-writes"] = static flood => flood.StallAmidWritesAsync(),
        ["large-roles"] = static flood => flood.AddRolesAsync(),
        ["long-grpc-headers"] = static flood => flood._clients.CallAsync(Watch, WatchOf("k"), 60, 100, reads: true, headerFields: 145),
        ["unfinished-http-headers"] = static flood => flood._clients.SendAsync("GET /version HTTP/1.1\r\n" + string.Concat(Enumerable.Range(0, 50).Select(static i => $"X-{i}: {new string('v', 1000)}\r\n")), 2800, reads: true),
        ["unfinished-json-bodies"] = static flood => flood._clients.SendAsync(Http("POST /v3/kv/put", new string(' ', 60_000))[..^1], 2800, reads: true),
        ["v2-watchers-that-stall"] = static flood => flood.WatchV2Async(),
        ["v2-reads"] = static flood => flood.ReadV2Async(),
    };

    private readonly EtcdClient _client = new(endpoint);
    private readonly FloodClients _clients = new(endpoint);

    /// <param name="name">Null prints all names.</param>
    /// <returns>The exit status.</returns>
    public static async Task<int> RunAsync(string endpoint, string? name)
    {
        if (name is null || !s_kinds.TryGetValue(name, out Func<Floods, Task>? run))
        {
            Console.WriteLine(string.Join('\n', s_kinds.Keys));
            return name is null ? 0 : 2;
        }
        using var flood = new Floods(endpoint);
        await run(flood);
        await Task.Delay(2 * s_settling);
        return 0;
    }

    public void Dispose()
    {
        _clients.Dispose();
        _client.Dispose();
    }

    private static WatchRequest WatchOf(string key, string end = "") => new() { CreateRequest = new WatchCreateRequest { Key = Text(key), RangeEnd = Text(end), PrevKv = true } };

    private static TxnRequest Txn(int operations, Func<int, RequestOp> operation) => new() { Success = { Enumerable.Range(0, operations).Select(operation) } };

    private static string Http(string start, string body = "") =>
        $"{start} HTTP/1.1\r\nHost: flood\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: {body.Length}\r\n\r\n{body}";

    /// <summary>The handshake, and one text frame with a mask of zeros.</summary>
    private static string WebSocketWatch() =>
        "GET /v3/watch HTTP/1.1\r\nHost: flood\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n\r\n"
        + $"\u0081{(char)(0x80 | JsonWatch.Length)}\0\0\0\0{JsonWatch}";

    private async Task PutAsync(int keys, int valueBytes)
    {
        ByteString value = Value(valueBytes);
        foreach (int[] part in Enumerable.Range(0, keys).Chunk(Math.Clamp(Megabyte / valueBytes, 1, 100)))
            await _client.Kv.TxnAsync(Txn(part.Length, i => Operation.Put(Text($"k{part[i]}"), value)), CancellationToken.None);
    }

    private async Task ThenPutAsync(Task watching)
    {
        await _client.Kv.PutAsync("connected", "before the crowd");
        await watching;
        await Task.Delay(s_settling);
        for (int i = 0; i < 3; i++)
            await _client.Kv.PutAsync(new PutRequest { Key = Text("k"), Value = Value(Megabyte) });
    }

    private async Task AfterPutsAsync(int keys, int valueBytes, string path, IMessage request, int connections, int callsEach)
    {
        await PutAsync(keys, valueBytes);
        await _clients.CallAsync(path, request, connections, callsEach, reads: false, windowBytes: 0);
    }

    private async Task WatchOwnValuesAsync()
    {
        const int Watchers = 200;
        for (int i = 0; i < Watchers; i++)
            await _clients.CallAsync(Watch, WatchOf($"k{i}"), 1, 1, reads: false);
        for (int round = 0; round < 4; round++)
            await PutAsync(Watchers, Megabyte);
    }

    private async Task DeleteWatchedAsync(int keys, int valueBytes, int watchers)
    {
        await PutAsync(keys, valueBytes);
        await _clients.CallAsync(Watch, WatchOf("k", "l"), watchers, 1, reads: true);
        await Task.Delay(s_settling);
        await _client.Kv.TxnAsync(Txn(1, static _ => new() { RequestDeleteRange = new() { Key = Text("k"), RangeEnd = Text("l") } }), CancellationToken.None);
    }

    private async Task ObserveAsync()
    {
        var leader = new PutRequest { Key = Text("e/1"), Value = Value(Megabyte) };
        await _client.Kv.PutAsync(leader);
        await _clients.CallAsync("/v3electionpb.Election/Observe", new LeaderRequest { Name = Text("e") }, 30, 100, reads: true);
        await Task.Delay(s_settling);
        await _client.Kv.PutAsync(leader);
    }

    private async Task StallAmidWritesAsync()
    {
        await PutAsync(2, Megabyte);
        for (int round = 0; round < 100; round++)
        {
            await _clients.CallAsync(Kv + "Put", new PutRequest { Key = Text("k0"), IgnoreValue = true }, 1, 10, reads: true);
            await Task.Delay(40);
            await _clients.CallAsync(Kv + "Range", new RangeRequest { Key = Text("k1") }, 1, 8, reads: false);
        }
    }

    private async Task AddRolesAsync()
    {
        for (int i = 0; i < 3000; i++)
        {
            await _clients.CallAsync(Auth + "RoleAdd", new AuthRoleAddRequest { Name = $"{i}{new string('r', 30_000)}" }, 1, 1, reads: true);
            if (i == 10)
                await _clients.CallAsync(Auth + "RoleList", new AuthRoleListRequest(), 30, 100, reads: true);
        }
    }

    private async Task WatchV2Async()
    {
        await _clients.SendAsync(Http("GET /v2/keys/k?wait=true&stream=true"), 2500, reads: false);
        await Task.Delay(s_settling);
        await _clients.SendAsync(string.Concat(Enumerable.Repeat(Http("PUT /v2/keys/k", "value=" + new string('v', 50_000)), 90)), 1, reads: true);
    }

    private async Task ReadV2Async()
    {
        await _clients.SendAsync(Http("PUT /v2/keys/k", "value=" + new string('v', 60_000)), 1, reads: true);
        await Task.Delay(s_settling);
        await _clients.SendAsync(string.Concat(Enumerable.Repeat(Http("GET /v2/keys/k?quorum=true"), 5)), 2800, reads: false);
    }
}
