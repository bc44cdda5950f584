using System.Globalization;
using System.Text.Json;

namespace Etcd.Hosting.Discovery;

/// <summary>An answer of the v2 keys API: a node, or an error.</summary>
/// <param name="Index">Of the store, from the headers.</param>
/// <param name="ErrorCode">0 if there is a node.</param>
internal sealed record KeysAnswer(KeysNode? Node, long Index, int ErrorCode, string ErrorText)
{
    /// <exception cref="JsonException">The body is not an answer of the keys API.</exception>
    public static KeysAnswer Read(HttpResponseMessage response, byte[] body)
    {
        string? header = response.Headers.TryGetValues("X-Etcd-Index", out IEnumerable<string>? values) ? values.FirstOrDefault() : null;
        _ = long.TryParse(header, NumberStyles.None, CultureInfo.InvariantCulture, out long index);
        using JsonDocument document = JsonDocument.Parse(body);
        JsonElement root = document.RootElement;
        if (root.ValueKind != JsonValueKind.Object)
            throw new JsonException("not an object");
        if (root.TryGetProperty("node", out JsonElement node) && node.ValueKind == JsonValueKind.Object)
            return new KeysAnswer(KeysNode.Read(node), index, 0, "");
        if (!root.TryGetProperty("errorCode", out JsonElement code) || !code.TryGetInt32(out int errorCode))
            throw new JsonException("neither node nor error");
        return new KeysAnswer(Node: null, index, errorCode, $"{errorCode}: {Text(root, "message")} ({Text(root, "cause")}) [{Number(root, "index")}]");
    }

    internal static string Text(JsonElement json, string name) =>
        json.TryGetProperty(name, out JsonElement value) && value.ValueKind == JsonValueKind.String ? value.GetString()! : "";

    internal static long Number(JsonElement json, string name) =>
        json.TryGetProperty(name, out JsonElement value) && value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out long number) ? number : 0;
}

/// <summary>A key of the v2 store, or a directory with those directly below it.</summary>
/// <param name="Name">Last part of the key.</param>
internal sealed record KeysNode(string Name, string Value, long CreatedIndex, IReadOnlyList<KeysNode> Children)
{
    public static KeysNode Read(JsonElement json)
    {
        string key = KeysAnswer.Text(json, "key");
        IReadOnlyList<KeysNode> children = json.TryGetProperty("nodes", out JsonElement nodes) && nodes.ValueKind == JsonValueKind.Array
            ? [.. nodes.EnumerateArray().Where(static node => node.ValueKind == JsonValueKind.Object).Select(Read)]
            : [];
        return new KeysNode(key[(key.LastIndexOf('/') + 1)..], KeysAnswer.Text(json, "value"), KeysAnswer.Number(json, "createdIndex"), children);
    }
}
