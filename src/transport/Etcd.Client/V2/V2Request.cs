using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Etcd.Client.V2;

/// <summary>One request, without the endpoint that it is sent to.</summary>
/// <param name="Path">The path from <c>/v2</c> on, escaped.</param>
internal sealed record V2Request(HttpMethod Method, string Path)
{
    /// <summary>Sorted by name, as in Go's client.</summary>
    public SortedDictionary<string, string> Query { get; init; } = new(StringComparer.Ordinal);

    public string? Body { get; init; }

    public string ContentType { get; init; } = "";

    /// <summary>The answer comes only when something happens, so there is no time limit.</summary>
    public bool IsWaiting { get; init; }

    /// <summary>Must not be sent to a second member, because the first may have carried it out before it failed.</summary>
    public bool IsOnce { get; init; }

    /// <summary>The path of a key or another name, cleaned like the path of a file, so that it never leads above the root.</summary>
    public static string PathOf(string root, string name)
    {
        List<string> parts = [];
        foreach (string part in name.Split('/'))
        {
            if (part == ".." && parts.Count > 0)
                parts.RemoveAt(parts.Count - 1);
            else if (part is not ("" or "." or ".."))
                parts.Add(Uri.EscapeDataString(part));
        }
        return string.Concat(parts.Prepend(root).Select((part, i) => i == 0 ? part : "/" + part));
    }

    public V2Request WithForm(SortedDictionary<string, string> fields) =>
        this with { Body = Encode(fields), ContentType = "application/x-www-form-urlencoded" };

    public V2Request WithJson<T>(T body, JsonTypeInfo<T> type) =>
        this with { Body = JsonSerializer.Serialize(body, type), ContentType = "application/json" };

    public string UrlAt(Uri endpoint) => endpoint.AbsoluteUri.TrimEnd('/') + Path + (Query.Count > 0 ? "?" + Encode(Query) : "");

    private static string Encode(SortedDictionary<string, string> fields) =>
        string.Join('&', fields.Select(field => $"{WebUtility.UrlEncode(field.Key)}={WebUtility.UrlEncode(field.Value)}"));
}

/// <summary>What a server answered.</summary>
/// <param name="Index">The store's index, 0 if the answer has none.</param>
internal sealed record V2Answer(HttpStatusCode Status, ulong Index, byte[] Body)
{
    public string Text => Encoding.UTF8.GetString(Body);

    public T Read<T>(JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(Body, type) ?? throw NotEtcd();
        }
        catch (JsonException problem)
        {
            throw NotEtcd(problem);
        }
    }

    /// <summary>Returns the answer if it has the expected status, and otherwise throws with the server's reason.</summary>
    public V2Answer Expect(params HttpStatusCode[] wanted)
    {
        if (wanted.Contains(Status))
            return this;
        string? reason = null;
        try
        {
            reason = JsonSerializer.Deserialize(Body, V2Json.Default.Refusal)?.Message;
        }
        catch (JsonException)
        {
            // The body is not etcd's JSON, perhaps a proxy's error page. The status says more.
        }
        throw new V2Exception(string.IsNullOrEmpty(reason) ? $"unexpected status code {(int)Status}" : reason);
    }

    public static V2Exception NotEtcd(Exception? cause = null) =>
        new("client: response is invalid json. The endpoint is probably not valid etcd cluster endpoint", cause);
}
