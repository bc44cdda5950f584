using System.Collections.Frozen;

namespace Etcd.Http.Http2.Headers;

/// <summary>Fields that both sides know from the start (RFC 7541, appendix A).</summary>
internal static class StaticTable
{
    public const int Count = 61;

    private static readonly HeaderField[] s_fields =
    [
        .. Named(":authority"), .. Named(":method", "GET", "POST"), .. Named(":path", "/", "/index.html"), .. Named(":scheme", "http", "https"),
        .. Named(":status", "200", "204", "206", "304", "400", "404", "500"), .. Named("accept-charset"), .. Named("accept-encoding", "gzip, deflate"),
        .. Unvalued(
            "accept-language accept-ranges accept access-control-allow-origin age allow authorization cache-control content-disposition "
            + "content-encoding content-language content-length content-location content-range content-type cookie date etag expect expires from "
            + "host if-match if-modified-since if-none-match if-range if-unmodified-since last-modified link location max-forwards "
            + "proxy-authenticate proxy-authorization range referer refresh retry-after server set-cookie strict-transport-security "
            + "transfer-encoding user-agent vary via www-authenticate"),
    ];

    private static readonly FrozenDictionary<string, int> s_names = s_fields
        .Select(static (field, i) => (field.Name, Index: i + 1))
        .GroupBy(static entry => entry.Name, StringComparer.Ordinal)
        .ToFrozenDictionary(static group => group.Key, static group => group.First().Index, StringComparer.Ordinal);

    /// <param name="index">1 to <see cref="Count"/>.</param>
    public static HeaderField Get(int index) => s_fields[index - 1];

    /// <summary>First index with that name; 0 if there is none.</summary>
    public static int Find(string name) => s_names.GetValueOrDefault(name);

    private static IEnumerable<HeaderField> Named(string name, params string[] values) =>
        values.Length == 0 ? [new HeaderField(name, "")] : values.Select(value => new HeaderField(name, value));

    private static IEnumerable<HeaderField> Unvalued(string names) => names.Split(' ').Select(static name => new HeaderField(name, ""));
}
