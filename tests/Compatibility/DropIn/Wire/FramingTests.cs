using System.Net;
using System.Text.Json.Nodes;

namespace DropIn.Wire;

/// <summary>Chunks, headers, trailers and errors of a healthy member, beside those of Go's etcd.</summary>
public sealed class FramingTests
{
    private const string Key = """{"key":"aw=="}""", Watch = """{"create_request":{"key":"aw==","range_end":"bA==","prev_kv":true}}""";
    private const string Form = "Content-Type: application/x-www-form-urlencoded";

    private static readonly int[] s_valueBytes = [3, 900, 3_000, 6_000, 70_000, 900_000];

    [Fact]
    public Task Responses_AndErrors_AreAsInGo() => Transcript.CompareAsync(static async seen =>
    {
        await seen.RecordAsync("POST /v3/kv/put", Key);
        await seen.RecordAsync("POST /v3beta/kv/range", Key + "stray bytes");
        await seen.RecordAsync("POST /v3/kv/put", "{}");
        await seen.RecordAsync("POST /v3/kv/put", "{");
        await seen.RecordAsync("POST /v3/kv/range", """{"key":"aw==","revision":9}""");
        await seen.RecordAsync("POST /v3/kv/range", Key, "Grpc-Timeout: soon");
        await seen.RecordAsync("POST /v3/lease/revoke", """{"ID":8}""");
        await seen.RecordAsync("POST /v3/election/leader", """{"name":"aw=="}""");
        foreach (string line in (string[])["GET /v3/kv/put", "OPTIONS /v3/kv/put", "POST /v3/none", "GET /none", "GET //version?a=b"])
            await seen.RecordAsync(line);
        await seen.RecordAsync("POST /v3/auth/enable", "{}");
        await seen.Member.PostAsync("auth/user/add", """{"name":"root","password":"pw"}""");
        await seen.Member.PostAsync("auth/user/grant", """{"user":"root","role":"root"}""");
        await seen.Member.PostAsync("auth/enable", "{}");
        await seen.RecordAsync("POST /v3/kv/range", Key);
        await seen.RecordAsync("POST /v3/kv/range", Key, "Authorization: expired.1");
        await seen.RecordAsync("POST /v3/watch", Watch, "Authorization: expired.1", messages: 1);
    });

    [Fact]
    public Task Streams_AndTheErrorsInThem_AreAsInGo() => Transcript.CompareAsync(static async seen =>
    {
        await seen.Member.PostAsync("lease/grant", """{"ID":7,"TTL":600}""");
        await seen.RecordAsync("POST /v3/lease/keepalive", """{"ID":7}{"ID":8}stray bytes""");
        await seen.RecordAsync("POST /v3/watch", Watch + "stray bytes", messages: 1);
        await seen.Member.PostAsync("kv/put", Key);
        await seen.RecordAsync("POST /v3/watch", """{"create_request":{"key":"aw==","start_revision":2}}""", messages: 2);
        await seen.Member.PostAsync("kv/compaction", """{"revision":2}""");
        await seen.RecordAsync("POST /v3/watch", """{"create_request":{"key":"aw==","start_revision":1}}""", messages: 2);

        // Go's text depends on which side of its own gRPC connection notices the deadline first.
        using RawExchange timed = seen.Member.Send(RawExchange.Request("POST /v3/watch", Watch, "Grpc-Timeout: 1S"));
        await timed.ReadHeadAsync();
        string last = "";
        while (await timed.ReadPartAsync() is { } part)
            last = part;
        seen.Lines.Add($"{JsonNode.Parse(last)!["error"]?.GetValueKind()}, line end: {last.EndsWith('\n')}");
    });

    [Fact]
    public Task Events_OfAnySize_AreOneChunkEach() => Transcript.CompareAsync(static async seen =>
    {
        using RawExchange watch = seen.Member.Send(RawExchange.Request("POST /v3/watch", Watch));
        await watch.ReadHeadAsync();
        await seen.RecordMessagesAsync(watch, messages: 1);
        foreach ((int number, int bytes) in s_valueBytes.Concat(Enumerable.Repeat(900_000, 9)).Index())
        {
            string key = Convert.ToBase64String([(byte)'k', (byte)number]);
            await seen.Member.PostAsync("kv/put", $$"""{"key":"{{key}}","value":"{{Convert.ToBase64String(new byte[bytes])}}"}""");
            await seen.RecordMessagesAsync(watch, messages: 1);
        }
        // One revision that is too large for a watcher's queue.
        await seen.Member.PostAsync("kv/deleterange", """{"key":"aw==","range_end":"bA=="}""");
        await seen.RecordMessagesAsync(watch, messages: 1);
    });

    [Fact]
    public Task OtherStreams_HaveOneMessageAChunk() => Transcript.CompareAsync(static async seen =>
    {
        using RawExchange v2 = seen.Member.Send(RawExchange.Request("GET /v2/keys/k?wait=true&stream=true"));
        await v2.ReadHeadAsync();
        foreach (int bytes in s_valueBytes)
        {
            using RawExchange set = seen.Member.Send(RawExchange.Request("PUT /v2/keys/k", "value=" + new string('v', bytes), Form));
            await set.ReadHeadAsync();
            await seen.RecordMessagesAsync(v2, messages: 1);
            await seen.Member.PostAsync("kv/put", $$"""{"key":"ay8x","value":"{{Convert.ToBase64String(new byte[bytes])}}"}""");
            await seen.RecordAsync("POST /v3/election/observe", """{"name":"aw=="}""", messages: 1);
        }
        using RawExchange snapshot = seen.Member.Send(RawExchange.Request("POST /v3/maintenance/snapshot", "{}"));
        await snapshot.ReadHeadAsync();
        await new Transcript(seen.Member).RecordMessagesAsync(snapshot, int.MaxValue); // The files differ, so it is only parsed.
    });

    [Fact]
    public async Task StreamError_AtAStop_HasTheFieldsOfEveryGoRelease()
    {
        using var member = new WireMember(Programs.Ours);
        await WireMember.StartAsync(member);
        using RawExchange watch = member.Send(RawExchange.Request("POST /v3/watch", Watch));
        await watch.ReadHeadAsync();
        await watch.ReadPartAsync();
        await member.StopAsync();
        const string Older = """{"error":{"grpc_code":14,"http_code":503,"http_status":"Service Unavailable",""";
        Assert.Equal(Older + "\"message\":\"etcdserver: server stopped\",\"code\":14}}\n", await watch.ReadPartAsync());
        Assert.Null(await watch.ReadPartAsync());
    }

    [Fact]
    public Task Grpc_HeadersAndTrailers_AreAsInGo() => Transcript.CompareAsync(static async seen =>
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false })
        {
            BaseAddress = new Uri($"http://127.0.0.1:{seen.Member.Plan.ClientPort}"),
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        foreach (string method in (string[])["Maintenance/Status", "KV/Put", "KV/None", "Lease/LeaseKeepAlive", "Maintenance/Snapshot"])
        {
            using var emptyMessage = new ByteArrayContent(new byte[5]) { Headers = { { "Content-Type", "application/grpc" } } };
            using HttpResponseMessage response = await http.PostAsync("/etcdserverpb." + method, emptyMessage);
            seen.Lines.Add($"{method}: {response.StatusCode} {response.Content.Headers.ContentType}; {Describe(response.Headers)}; "
                + $"trailers {Describe(response.TrailingHeaders)}");
        }

        static string Describe(IEnumerable<KeyValuePair<string, IEnumerable<string>>> headers) => string.Join(
            ", ", headers.Select(static one => $"{one.Key}: {one.Value.Single()}"));
    });
}
