using System.Diagnostics;
using Etcd.Client;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using static Etcd.Benchmarks.Load.Shorthand;

namespace Etcd.Benchmarks.Load;

/// <summary>One of many clients that make, in random order, the legal requests that cost a server most memory. The keys of <c>fill</c> must be
/// there.</summary>
internal sealed class MixedLoad(string endpoint, int number) : IDisposable
{
    private static readonly ByteString s_large = Value(1 << 20);
    private static readonly KeyRange s_largeKeys = KeyRange.Prefix("large/"), s_manyKeys = KeyRange.Prefix("fill/");

    private readonly EtcdClient _client = new(endpoint);
    private readonly HttpClient _http = new() { BaseAddress = new Uri($"http://{endpoint}/v3/"), Timeout = Timeout.InfiniteTimeSpan };
    private readonly Random _random = new(number);
    private readonly ByteString _key = Text($"large/{number}");
    private int _rounds, _refused;

    /// <exception cref="InvalidOperationException">An acknowledged write is missing.</exception>
    public static async Task PrintAsync(string endpoint, int clients, TimeSpan duration)
    {
        MixedLoad[] all = [.. Enumerable.Range(0, clients).Select(number => new MixedLoad(endpoint, number))];
        await Task.WhenAll(all.Select(client => client.RunAsync(duration)));
        Print("requests", all.Sum(static client => client._rounds));
        Print("refused", all.Sum(static client => client._refused));
        Array.ForEach(all, static client => client.Dispose());
    }

    public void Dispose()
    {
        _client.Dispose();
        _http.Dispose();
    }

    private static RangeRequest ListOf(KeyRange keys) => new() { Key = keys.Key, RangeEnd = keys.End };

    private static string JsonOf(KeyRange keys) => $$"""{"key":"{{keys.Key.ToBase64()}}","range_end":"{{keys.End.ToBase64()}}"}""";

    private async Task RunAsync(TimeSpan duration)
    {
        // A watcher of all large values that never reads.
        using HttpResponseMessage watch = await PostAsync("watch", $$"""{"create_request":{{JsonOf(s_largeKeys)}}}""");
        for (var time = Stopwatch.StartNew(); time.Elapsed < duration; _rounds++)
        {
            long revision = (await _client.Kv.PutAsync($"count/{number}/{_rounds}", "")).Header.Revision;
            try
            {
                await NextAsync(revision);
            }
            catch (Exception refusal) when (refusal is EtcdClientException or HttpRequestException)
            {
                _refused++;
                await Console.Error.WriteLineAsync(refusal.Message);
            }
        }
        long kept = (await _client.Kv.RangeAsync(KeyRange.Prefix($"count/{number}/"))).Count;
        if (kept != _rounds)
            throw new InvalidOperationException($"client {number} wrote {_rounds} keys and finds {kept}");
    }

    private Task NextAsync(long revision) => _random.Next(12) switch
    {
        _ when number == 0 => TidyAsync(revision),
        0 => _client.Kv.RangeAsync(s_manyKeys),
        1 => _client.Kv.RangeAsync(new RangeRequest(ListOf(s_largeKeys)) { SortTarget = RangeRequest.Types.SortTarget.Value }),
        2 => _client.Kv.Txn().Then(Operation.Put(_key, s_large), Operation.Range(new RangeRequest(ListOf(s_manyKeys)) { KeysOnly = true })).CommitAsync(),
        3 => _client.Kv.RangeStreamAsync(ListOf(s_largeKeys)).CountAsync().AsTask(),
        4 => _client.Kv.DeleteAsync(new DeleteRangeRequest { Key = _key, PrevKv = true }),
        5 => CallAsJsonAsync("kv/range", JsonOf(s_largeKeys)),
        6 => CallAsJsonAsync("kv/put", $$"""{"key":"{{_key.ToBase64()}}","value":"{{s_large.ToBase64()}}"}"""),
        7 => _client.Lease.GrantAsync(2, 0),
        _ => _client.Kv.PutAsync(new PutRequest { Key = _key, Value = s_large, PrevKv = true }),
    };

    private async Task TidyAsync(long revision)
    {
        await Task.Delay(TimeSpan.FromSeconds(10));
        await _client.Kv.CompactAsync(revision, isPhysical: false);
        await _client.Maintenance.SnapshotAsync().CountAsync();
    }

    private async Task CallAsJsonAsync(string path, string json)
    {
        using HttpResponseMessage response = await PostAsync(path, json);
        await response.EnsureSuccessStatusCode().Content.CopyToAsync(Stream.Null);
    }

    private async Task<HttpResponseMessage> PostAsync(string path, string json)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = new StringContent(json) };
        return await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }
}
