using System.Text.Json;
using Etcd.Foundation.GoText;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.V2;

/// <summary>Reads JSON as Go's decoder does: names in any case, unknown ones ignored, null as nothing.</summary>
internal static class JsonBody
{
    private const int MaxBytes = 1024 * 1024;

    /// <returns>All of the body; null if it is longer than any request of this kind.</returns>
    public static async ValueTask<byte[]?> ReadAsync(HttpRequest request)
    {
        V2Body body = await V2Body.ReceiveAsync(request.HttpContext, MaxBytes);
        return body.IsTooLarge ? null : body.Bytes.ToArray();
    }

    /// <summary>The first value of a text; what follows it is not looked at.</summary>
    /// <exception cref="JsonException">It does not begin with a whole value.</exception>
    public static JsonDocument ParseFirst(ReadOnlySpan<byte> text)
    {
        var reader = new Utf8JsonReader(text);
        return JsonDocument.ParseValue(ref reader);
    }

    /// <summary>A member of an object; null if it is absent or null.</summary>
    /// <exception cref="FormatException">The value is not an object.</exception>
    public static JsonElement? Member(JsonElement json, string name)
    {
        if (json.ValueKind == JsonValueKind.Null)
            return null;
        if (json.ValueKind != JsonValueKind.Object)
            throw new FormatException($"an object was expected, not {json.ValueKind}");
        JsonElement? found = null;
        foreach (JsonProperty property in json.EnumerateObject())
        {
            if (string.Equals(property.Name, name, StringComparison.OrdinalIgnoreCase))
                found = property.Value;
        }
        return found is { ValueKind: JsonValueKind.Null } ? null : found;
    }

    /// <returns>Empty if it is absent.</returns>
    /// <exception cref="FormatException">It is not text.</exception>
    public static string Text(JsonElement json, string name) => Member(json, name) is { } value ? TextOf(value) : "";

    /// <returns>Null if it is absent.</returns>
    /// <exception cref="FormatException">It is not a list of texts.</exception>
    public static IReadOnlyList<string>? Texts(JsonElement json, string name)
    {
        if (Member(json, name) is not { } list)
            return null;
        if (list.ValueKind != JsonValueKind.Array)
            throw new FormatException($"\"{name}\" is not a list");
        return [.. list.EnumerateArray().Select(TextOf)];
    }

    /// <summary>Go's error for text that is not JSON.</summary>
    public static string Explain(ReadOnlySpan<byte> text, JsonException problem) =>
        GoJsonSyntax.FindError(text, "unexpected end of JSON input") ?? $"invalid JSON: {problem.Message}";

    private static string TextOf(JsonElement value) =>
        value.ValueKind == JsonValueKind.String ? value.GetString()! : throw new FormatException($"a text was expected, not {value.ValueKind}");
}
