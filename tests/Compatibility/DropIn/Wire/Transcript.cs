using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace DropIn.Wire;

/// <summary>What a client sees of one member's responses, without what differs between any two runs.</summary>
internal sealed partial class Transcript(WireMember member)
{
    /// <summary>Go writes the line end of a message that is longer than its buffer as a chunk of its own.</summary>
    private const int GoBufferBytes = 2048;

    private static readonly string[] s_ignoredHeaders =
        ["date", "x-accel-buffering", "x-etcd-cluster-id", "x-etcd-index", "x-raft-index", "x-raft-term"];

    /// <summary>The fields of an error that etcd 3.4 has and the compared release lacks. Ours has both kinds.</summary>
    private static readonly string[] s_olderErrorFields = ["grpc_code", "http_code", "http_status"];

    public WireMember Member => member;

    public List<string> Lines { get; } = [];

    /// <summary>Runs a script against Go's etcd and ours, and fails unless both transcripts are the same.</summary>
    public static async Task CompareAsync(Func<Transcript, Task> script)
    {
        using WireMember go = new(Programs.Go), ours = new(Programs.Ours);
        await WireMember.StartAsync(go, ours);
        Transcript expected = new(go), actual = new(ours);
        await Task.WhenAll(script(expected), script(actual));
        Assert.NotEmpty(expected.Lines);
        foreach ((string first, string second) in expected.Lines.Zip(actual.Lines))
            Assert.True(first == second, $"Go:   {first}\nours: {second}");
        Assert.Equal(expected.Lines.Count, actual.Lines.Count);
    }

    /// <summary>Records a response, up to its end or to a number of messages.</summary>
    public async Task RecordAsync(string line, string body = "", string header = "Accept: */*", int messages = int.MaxValue)
    {
        using RawExchange exchange = member.Send(RawExchange.Request(line, body, header));
        int status = await exchange.ReadHeadAsync();
        await RecordMessagesAsync(exchange, exchange.Headers.ContainsKey("content-length") ? 1 : messages);
        IEnumerable<string> headers = exchange.Headers.Where(static one => !s_ignoredHeaders.Contains(one.Key))
            .Select(static one => one.Key == "content-length" ? one.Key : $"{one.Key}: {one.Value}");
        Lines.Add($"{line} {body}: {status}; {string.Join("; ", headers)}");
    }

    /// <summary>Records the next chunks. One that begins like JSON must be exactly one document.</summary>
    public async Task RecordMessagesAsync(RawExchange exchange, int messages)
    {
        while (messages > 0 && await exchange.ReadPartAsync() is { } part)
        {
            if (part == "\n")
                continue;
            messages--;
            bool endsLine = part.EndsWith('\n') || part.Length >= GoBufferBytes;
            Lines.Add(Describe(part) + (endsLine ? " and a line end" : ""));
        }
    }

    private static string Describe(string part)
    {
        if (!part.StartsWith('{'))
            return part;
        JsonObject message = JsonNode.Parse(part)!.AsObject();
        if (message["error"] is JsonObject inStream)
            return $"stream error {Sorted(inStream.Where(static field => !s_olderErrorFields.Contains(field.Key)))}";
        string text = Varying().Replace(Sorted(message.Where(static field => field.Key != "error")), "");
        return text.Length < GoBufferBytes ? text : $"{text[..200]}… of {text.Length} characters";
    }

    private static string Sorted(IEnumerable<KeyValuePair<string, JsonNode?>> fields) =>
        string.Join(' ', fields.Select(static field => $"{field.Key}={field.Value?.ToJsonString()}").Order(StringComparer.Ordinal));

    [GeneratedRegex("""(?<="(cluster_id|member_id|raft_term|modifiedIndex|createdIndex)":"?)\d+""", RegexOptions.ExplicitCapture)]
    private static partial Regex Varying();
}
