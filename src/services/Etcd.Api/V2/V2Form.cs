using System.Text;
using Etcd.Http;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.V2;

/// <summary>The parameters of a request: its form, then its query. The first value of a name counts, unknown names do not
/// (docs/formats/v2.md#requests).</summary>
internal sealed class V2Form
{
    public const int MaxBytes = 10 * 1024 * 1024;

    private static readonly string[] s_names = [.. Enum.GetNames<V2Parameter>().Select(static name => char.ToLowerInvariant(name[0]) + name[1..])];

    private readonly string?[] _values = new string?[s_names.Length];

    /// <summary>Why the form or the query cannot be read; null if they can.</summary>
    public string? Problem { get; private set; }

    /// <summary>Null if it was not given.</summary>
    public string? this[V2Parameter parameter] => _values[(int)parameter];

    /// <param name="query">Of the request target, without its question mark.</param>
    public static V2Form Read(V2Body body, string query) => body.IsTooLarge ? new V2Form { Problem = "http: POST too large" } : Read(body.Bytes.Span, query);

    /// <param name="body">The request's form; empty if it has none.</param>
    /// <param name="query">As above.</param>
    public static V2Form Read(ReadOnlySpan<byte> body, string query)
    {
        var form = new V2Form();
        form.Add(body);
        form.AddQuery(query);
        return form;
    }

    /// <summary>Takes up one encoded list, <c>name=value&amp;name=value</c>.</summary>
    public void Add(ReadOnlySpan<byte> encoded)
    {
        string? badEscape = null;
        bool hasSemicolon = false;
        foreach (Range range in encoded.Split((byte)'&'))
        {
            ReadOnlySpan<byte> pair = encoded[range];
            if (pair.Contains((byte)';'))
                hasSemicolon = true;
            else if (!pair.IsEmpty)
                badEscape ??= AddPair(pair);
        }
        Problem ??= hasSemicolon ? "invalid semicolon separator in query" : badEscape is null ? null : $"invalid URL escape \"{badEscape}\"";
    }

    // Other bodies are ignored, not refused; so are those of other methods.
    public static bool HasForm(HttpRequest request)
    {
        if (!HttpMethods.IsPut(request.Method) && !HttpMethods.IsPost(request.Method))
            return false;
        return FormType.Matches(Encoding.Latin1.GetBytes(request.ContentType ?? ""));
    }

    private void AddQuery(string query)
    {
        if (query.Length > 0)
            Add(Encoding.UTF8.GetBytes(query));
    }

    private string? AddPair(ReadOnlySpan<byte> pair)
    {
        int equals = pair.IndexOf((byte)'=');
        string? bad = GoUrl.Unescape(equals < 0 ? pair : pair[..equals], plusIsBlank: true, out string name);
        if (bad is not null)
            return bad;
        bad = GoUrl.Unescape(equals < 0 ? [] : pair[(equals + 1)..], plusIsBlank: true, out string value);
        int parameter = Array.IndexOf(s_names, name);
        if (bad is null && parameter >= 0)
            _values[parameter] ??= value;
        return bad;
    }
}
