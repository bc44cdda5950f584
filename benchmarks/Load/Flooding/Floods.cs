using Etcd.Client;
using Etcd.Protocol.Elections;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using static Etcd.Benchmarks.Load.Flooding.Reading;
using static Etcd.Benchmarks.Load.Shorthand;

namespace Etcd.Benchmarks.Load.Flooding;

/// <summary>All floods. The numbers are for a member with 256 MB; the scale multiplies connections, writers and deleted keys.</summary>
internal static class Floods
{
    private const string Kv = "/etcdserverpb.KV/", Watch = "/etcdserverpb.Watch/Watch";

    private static readonly ByteString s_megabyte = Value(1 << 20);

    public static IReadOnlyList<FloodKind> Kinds { get; } =
    [
        new("watchers-of-one-value", static f =>
            ThenPutAsync(f, f.CallAsync(Watch, WatchOf(f.Key()), new(50, Everything, CallsEach: 100)))),
        new("large-puts", static f => AtOnceAsync(200 * f.Scale, number => f.PutAsync(f.Key(number), s_megabyte))),
        new("watchers-that-stall", static f => ThenPutAsync(f, f.CallAsync(Watch, WatchOf(f.Key()), new(2500, Nothing)))),
        new("short-lists", static f => HoldAsync(f, f.CallAsync(Kv + "Range", ListOf(f), new(60, NoWindow, CallsEach: 100))))
        {
            Prepare = static f => f.PutKeysAsync(1900, Value(200)),
        },
        new("json-watchers-that-stall", static f => ThenPutAsync(f, f.SendAsync(Http("POST /v3/watch", JsonWatch(f)), new(2500, Nothing)))),
        new("puts-that-keep-a-value", static f =>
            HoldAsync(f, f.CallAsync(Kv + "Put", Rewrite(f, 0, prevKv: true), new(10, NoWindow, 100))))
        {
            Prepare = static f => f.PutKeysAsync(1, s_megabyte),
        },
        new("websockets-that-stall", static f => ThenPutAsync(f, f.SendAsync(WebSocketWatch(JsonWatch(f)), new(2500, Nothing)))),
        new("txn-that-keeps-values", RewriteInOneTxnAsync) { Prepare = static f => f.PutKeysAsync(128, Value(1_400_000)) },
        new("watchers-of-own-values", WatchOwnValuesAsync),
        new("unfinished-http-headers", static f => HoldAsync(f, f.SendAsync(UnfinishedHeaders(), new(2800, Everything)))),
        new("watched-deletion-of-large-values", static f => DeleteWatchedAsync(f, keys: 300, s_megabyte, watchers: 1)),
        new("unread-watch-responses", static f =>
            HoldAsync(f, f.CallAsync(Watch, WatchOf(Text("b"), "a"), new(1200, NoWindow, Messages: 4000)))),
        new("watched-deletion-of-many-keys", static f => DeleteWatchedAsync(f, keys: 200_000, Value(10), watchers: 50))
        {
            CleanUp = DeleteKeysAsync,
        },
        new("v2-watchers-that-stall", WatchV2Async),
        new("txns-of-many-reads", static f => HoldAsync(f, f.CallAsync(Kv + "Txn", NestedReads(f), new(500, NoWindow, CallsEach: 3))))
        {
            Prepare = static f => f.PutKeysAsync(1, Value(100)),
        },
        new("observers", ObserveAsync) { Prepare = static f => f.PutKeysAsync(1, s_megabyte) },
        new("unfinished-json-bodies", static f =>
            HoldAsync(f, f.SendAsync(Http("POST /v3/kv/put", new(' ', 60_000))[..^1], new(2800, Everything)))),
        new("reads-that-stall-amid-writes", StallAmidWritesAsync) { Prepare = static f => f.PutKeysAsync(2, s_megabyte) },
        new("long-grpc-headers", static f =>
            HoldAsync(f, f.CallAsync(Watch, WatchOf(f.Key()), new(60, Everything, 100, HeaderFields: 145)))),
        new("large-roles", AddRolesAsync) { CleanUp = DeleteRolesAsync },
        new("v2-reads", ReadV2Async) { Prepare = static f => f.PutV2Async(60_000) },
    ];

    private static WatchRequest WatchOf(ByteString key, string end = "") =>
        new() { CreateRequest = new WatchCreateRequest { Key = key, RangeEnd = Text(end), PrevKv = true } };

    private static RangeRequest ListOf(Flood flood) => new() { Key = flood.Key(), RangeEnd = KeyRange.PrefixEnd(flood.Key()) };

    private static PutRequest Rewrite(Flood flood, int number, bool prevKv = false) =>
        new() { Key = flood.Key(number), IgnoreValue = true, PrevKv = prevKv };

    private static TxnRequest Txn(int operations, Func<int, RequestOp> operation) =>
        new() { Success = { Enumerable.Range(0, operations).Select(operation) } };

    private static TxnRequest NestedReads(Flood flood) =>
        Txn(40, _ => Operation.Txn(Txn(40, _ => Operation.Range(new RangeRequest { Key = flood.Key(0) }))));

    private static string Http(string start, string body = "") =>
        $"{start} HTTP/1.1\r\nHost: flood\r\nContent-Type: application/x-www-form-urlencoded\r\n"
        + $"Content-Length: {body.Length}\r\n\r\n{body}";

    private static string UnfinishedHeaders() =>
        "GET /version HTTP/1.1\r\n" + string.Concat(Enumerable.Range(0, 50).Select(static i => $"X-{i}: {new string('v', 1000)}\r\n"));

    private static string JsonWatch(Flood flood) => $$$"""{"create_request":{"key":"{{{flood.Key().ToBase64()}}}"}}""";

    /// <summary>The handshake, and one text frame with a mask of zeros.</summary>
    private static string WebSocketWatch(string request) =>
        "GET /v3/watch HTTP/1.1\r\nHost: flood\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
        + $"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n\u0081{(char)(0x80 | request.Length)}\0\0\0\0{request}";

    private static Task AtOnceAsync(int times, Func<int, Task> write) => Task.WhenAll(Enumerable.Range(0, times).Select(write));

    private static async Task HoldAsync(Flood flood, Task connecting, Func<Task>? meanwhile = null)
    {
        await connecting;
        await flood.HoldAsync(meanwhile);
    }

    private static Task ThenPutAsync(Flood flood, Task watching) =>
        HoldAsync(flood, watching, () => flood.PutAsync(flood.Key(), s_megabyte));

    private static Task RewriteInOneTxnAsync(Flood flood) => AtOnceAsync(flood.Scale, _ => flood.WriteAsync((client, stop) =>
        client.Kv.TxnAsync(Txn(128, number => Operation.Put(Rewrite(flood, number))), stop)));

    private static async Task WatchOwnValuesAsync(Flood flood)
    {
        int watchers = 200 * flood.Scale;
        for (int i = 0; i < watchers; i++)
            await flood.CallUnscaledAsync(Watch, WatchOf(flood.Key(i)), new(1, Nothing));
        for (int round = 0; round < 4; round++)
            await flood.PutKeysAsync(watchers, s_megabyte);
    }

    private static async Task DeleteWatchedAsync(Flood flood, int keys, ByteString value, int watchers)
    {
        await flood.PutKeysAsync(keys * flood.Scale, value);
        await flood.CallUnscaledAsync(Watch, WatchOf(flood.Key(), $"{flood.Prefix}0"), new(watchers, Everything));
        await flood.SettleAsync();
        await flood.WriteAsync((client, stop) => client.Kv.TxnAsync(Txn(1, _ => Operation.Delete(KeyRange.Prefix(flood.Key()))), stop));
        await flood.HoldAsync();
    }

    /// <summary>In parts, because a full member rejects one deletion of all keys; only a compaction frees their memory.</summary>
    private static async Task DeleteKeysAsync(Flood flood, EtcdClient client)
    {
        long revision = 0;
        for (int start = 10; start < 100; start++)
            revision = (await client.Kv.DeleteAsync(KeyRange.Prefix(flood.Key(start)), flood.Stop)).Header.Revision;
        await client.Kv.CompactAsync(revision, isPhysical: true, flood.Stop);
    }

    private static Task ObserveAsync(Flood flood) => HoldAsync(
        flood,
        flood.CallAsync("/v3electionpb.Election/Observe", new LeaderRequest { Name = Text(flood.Prefix) }, new(30, Everything, 100)),
        () => flood.PutAsync(flood.Key(0), s_megabyte));

    private static async Task StallAmidWritesAsync(Flood flood)
    {
        for (int round = 0; round < 100 * flood.Scale; round++)
        {
            await AtOnceAsync(10, _ => flood.WriteAsync((client, stop) => client.Kv.PutAsync(Rewrite(flood, 0), stop)));
            await flood.CallUnscaledAsync(Kv + "Range", new RangeRequest { Key = flood.Key(1) }, new(1, Nothing, CallsEach: 8));
        }
    }

    private static async Task AddRolesAsync(Flood flood)
    {
        Task AddAsync(int number) =>
            flood.WriteAsync((client, stop) => client.Auth.RoleAddAsync($"{flood.Prefix}{Guid.NewGuid()}{new string('r', 30_000)}", stop));

        await AtOnceAsync(10, AddAsync);
        await flood.CallAsync("/etcdserverpb.Auth/RoleList", new AuthRoleListRequest(), new(30, Everything, CallsEach: 100));
        for (int round = 0; round < 30; round++)
            await AtOnceAsync(100 * flood.Scale, AddAsync);
    }

    private static async Task DeleteRolesAsync(Flood flood, EtcdClient client)
    {
        IEnumerable<string> roles = (await client.Auth.RoleListAsync(flood.Stop)).Roles;
        foreach (string role in roles.Where(role => role.StartsWith(flood.Prefix, StringComparison.Ordinal)))
            await client.Auth.RoleDeleteAsync(role, flood.Stop);
    }

    private static async Task WatchV2Async(Flood flood)
    {
        await flood.SendAsync(Http($"GET /v2/keys/{flood.Prefix}?wait=true&stream=true"), new(2500, Nothing));
        await flood.SettleAsync();
        for (int i = 0; i < 90; i++)
            await flood.PutV2Async(50_000);
        await flood.HoldAsync();
    }

    private static Task ReadV2Async(Flood flood) => HoldAsync(
        flood, flood.SendAsync(string.Concat(Enumerable.Repeat(Http($"GET /v2/keys/{flood.Prefix}?quorum=true"), 5)), new(2800, Nothing)));
}
