using System.Globalization;

namespace Etcd.Http.Http2.Headers;

/// <summary>The headers of a request. Immutable, and shared by requests that are alike.</summary>
public sealed class RequestHead
{
    /// <summary>Part of what every request takes.</summary>
    private const int UsualBytes = 2048;

    private readonly HeaderField[] _fields;

    private RequestHead(string method, string scheme, string path, string authority, HeaderField[] fields)
    {
        (Method, Scheme, Path, Authority) = (method, scheme, path, authority);
        _fields = fields;
        int bytes = method.Length + scheme.Length + path.Length + authority.Length;
        foreach (HeaderField field in fields)
            bytes += field.TableBytes;
        ExtraBytes = sizeof(char) * Math.Max(bytes - UsualBytes, 0);
        // Compat: Go takes a length that is not a number for 0.
        if (Find("content-length") is { } length)
            ContentLength = long.TryParse(length, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : 0;
    }

    public string Method { get; }

    public string Scheme { get; }

    /// <summary>Path and query, as sent.</summary>
    public string Path { get; }

    /// <summary>The name by which the client calls this server; may be empty.</summary>
    public string Authority { get; }

    /// <summary>All others, in the order sent.</summary>
    public IReadOnlyList<HeaderField> Fields => _fields;

    /// <summary>Memory that a long head takes beyond the usual.</summary>
    public int ExtraBytes { get; }

    /// <summary>The length of the body, if the client has announced it.</summary>
    internal long? ContentLength { get; }

    /// <summary>What answers requests with this head; null before the first one. Belongs to the thread that reads the connection.</summary>
    internal RequestRoute? Route { get; set; }

    /// <summary>First value of a header; null if absent.</summary>
    /// <param name="name">Lower case.</param>
    public string? Find(string name)
    {
        foreach (ref readonly HeaderField field in _fields.AsSpan())
        {
            if (field.Name == name)
                return field.Value;
        }
        return null;
    }

    /// <summary>Makes the head of a request from the fields of a header block.</summary>
    /// <returns>Null if they are malformed (RFC 9113 §8.1.1).</returns>
    internal static RequestHead? Create(List<HeaderField> fields)
    {
        string? method = null, scheme = null, path = null, authority = null;
        int special = 0;
        // RFC 9113 §8.3: those with a colon come first; each at most once; no others than these.
        for (; special < fields.Count && fields[special] is { Name: [':', ..] } field; special++)
        {
            ref string? part = ref authority;
            switch (field.Name)
            {
                case ":method":
                    part = ref method;
                    break;
                case ":scheme":
                    part = ref scheme;
                    break;
                case ":path":
                    part = ref path;
                    break;
                case ":authority":
                    break;
                default:
                    return null;
            }
            if (part is not null || !IsValue(field.Value))
                return null;
            part = field.Value;
        }
        HeaderField[] others = [.. fields.Skip(special)];
        // RFC 9113 §8.3.1: three of them are required.
        return method is null || scheme is null || string.IsNullOrEmpty(path) || !Array.TrueForAll(others, IsAllowed)
            ? null
            : new RequestHead(method, scheme, path, authority ?? "", others);
    }

    /// <summary>Whether a field may stand after those with a colon, or in trailers: its bytes are valid (RFC 9113 §8.2.1), and it is not about
    /// the connection (RFC 9113 §8.2.2).</summary>
    internal static bool IsAllowed(HeaderField field) => field.Name switch
    {
        "" or [':', ..] or "connection" or "keep-alive" or "proxy-connection" or "transfer-encoding" or "upgrade" => false,
        "te" => field.Value == "trailers",
        _ => !field.Name.AsSpan().ContainsAnyInRange('A', 'Z') && !field.Name.AsSpan().ContainsAnyInRange('\0', ' ')
            && IsValue(field.Value),
    };

    private static bool IsValue(string value) => !value.AsSpan().ContainsAny('\0', '\r', '\n');
}
