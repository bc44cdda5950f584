using System.Text.Json;

namespace Etcd.Archive.Stores.Rest;

/// <summary>Reads JSON from outside. A value that is missing, malformed or of another type reads as nothing.</summary>
internal readonly struct JsonFields(JsonElement element)
{
    public bool IsObject => element.ValueKind == JsonValueKind.Object;

    /// <summary>A string that is not empty, or a number as it is written.</summary>
    public string? Text => element.ValueKind is JsonValueKind.String or JsonValueKind.Number && element.ToString() is [_, ..] text
        ? text
        : null;

    public IEnumerable<JsonFields> Items =>
        element.ValueKind == JsonValueKind.Array ? element.EnumerateArray().Select(static item => new JsonFields(item)) : [];

    public IEnumerable<string> Names => IsObject ? element.EnumerateObject().Select(static pair => pair.Name) : [];

    public JsonFields this[string name] => IsObject && element.TryGetProperty(name, out JsonElement value) ? new(value) : default;

    public static JsonFields Parse(byte[] utf8)
    {
        try
        {
            return new(JsonElement.Parse(utf8));
        }
        catch (JsonException)
        {
            return default;
        }
    }
}
