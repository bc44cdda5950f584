using System.Text.Json.Nodes;
using Etcd.TestKit;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace DropIn.Wire.Calls;

/// <summary>Calls through the JSON gateway.</summary>
internal sealed class JsonCaller(WireMember member) : WireCaller(member)
{
    private static readonly JsonParser s_parser = new(JsonParser.Settings.Default.WithIgnoreUnknownFields(true));

    protected override async Task<List<(IMessage Message, string[] Fields)>> SendAsync(
        MethodDescriptor method, string[] requests, int messages, List<string> facts)
    {
        string header = Token is null ? "Accept: */*" : $"Authorization: {Token}";
        using RawExchange exchange =
            Member.Send(RawExchange.Request($"POST /v3/{PathOf(method)}", string.Concat(requests), header), Wait.Limit);
        int status = await exchange.ReadHeadAsync();
        List<(IMessage, string[])> received = [];
        await foreach (string line in ReadLinesAsync(exchange).Take(messages))
        {
            JsonNode document = JsonNode.Parse(line)!;
            if (status != 200 || document["error"] is JsonObject)
                facts.AddRange(LeavesOf(document, "").Select(static leaf => $"error {leaf.Path}: {leaf.Node}"));
            else
                received.Add((s_parser.Parse($"{document["result"] ?? document}", method.OutputType), FieldsOf(document)));
        }
        facts.Add($"status {status}");
        facts.AddRange(exchange.Headers.Select(
            static one => one.Key is "date" or "content-length" ? $"header {one.Key}" : $"header {one.Key}: {one.Value}"));
        return received;
    }

    private static async IAsyncEnumerable<string> ReadLinesAsync(RawExchange exchange)
    {
        string rest = "";
        while (await exchange.ReadPartAsync() is { } part)
        {
            string[] lines = (rest + part).Split('\n');
            foreach (string line in lines[..^1])
                yield return line;
            rest = lines[^1];
            if (exchange.Headers.ContainsKey("content-length"))
                break;
        }
        if (rest.Length > 0)
            yield return rest;
    }

    private static string[] FieldsOf(JsonNode document) =>
        [.. LeavesOf(document, "").Select(static leaf => $"{leaf.Path} as {leaf.Node?.GetValueKind()}")];

    /// <summary>Empty objects and arrays are leaves too.</summary>
    private static IEnumerable<(string Path, JsonNode? Node)> LeavesOf(JsonNode? node, string path) => node switch
    {
        JsonObject { Count: > 0 } fields => fields.SelectMany(field => LeavesOf(field.Value, $"{path}.{field.Key}".TrimStart('.'))),
        JsonArray { Count: > 0 } items => items.SelectMany(item => LeavesOf(item, path)),
        _ => [(path, node)],
    };

    private static string PathOf(MethodDescriptor method) => (method.Service.Name, method.Name) switch
    {
        (_, "Watch") => "watch",
        (_, "Compact") => "kv/compaction",
        (_, "MoveLeader") => "maintenance/transfer-leadership",
        (_, "Authenticate") => "auth/authenticate",
        (_, "UserChangePassword") => "auth/user/changepw",
        (_, "UserGrantRole" or "UserRevokeRole" or "RoleGrantPermission" or "RoleRevokePermission") =>
            $"auth/{method.Name[..4]}/{(method.Name[4] == 'G' ? "grant" : "revoke")}".ToLowerInvariant(),
        ("Auth", ['A', ..] and var name) => $"auth/{name["Auth".Length..]}".ToLowerInvariant(),
        ("Auth", var name) => $"auth/{name[..4]}/{name[4..]}".ToLowerInvariant(),
        ("Lease", var name) => $"lease/{name["Lease".Length..]}".ToLowerInvariant(),
        ("Cluster", var name) => $"cluster/member/{name["Member".Length..]}".ToLowerInvariant(),
        var (service, name) => $"{service}/{name}".ToLowerInvariant(),
    };
}
