using System.Net.Http.Headers;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Etcd.Proxy.Forwarding;

/// <summary>Which headers go through a proxy. Those of one connection do not (RFC 9110 §7.6.1).</summary>
internal static class HeaderRules
{
    private const string ForwardedFor = "X-Forwarded-For";

    private static readonly HashSet<string> s_singleHop = new(StringComparer.OrdinalIgnoreCase)
    {
        "Connection", "Keep-Alive", "Proxy-Authenticate", "Proxy-Authorization", "Proxy-Connection", "TE", "Trailer", "Trailers", "Transfer-Encoding", "Upgrade",
    };

    /// <summary>Copies a caller's headers, the host that it named among them, and adds where it calls from.</summary>
    public static void Copy(HttpRequest from, HttpRequestMessage to)
    {
        HashSet<string> named = NamedBy(from.Headers.Connection);
        foreach ((string name, StringValues values) in from.Headers)
        {
            // A name that begins with a colon is HTTP/2's way to write the request line.
            if (s_singleHop.Contains(name) || named.Contains(name) || name.StartsWith(':') || name.Equals(ForwardedFor, StringComparison.OrdinalIgnoreCase))
                continue;
            if (!to.Headers.TryAddWithoutValidation(name, (IEnumerable<string?>)values))
                to.Content?.Headers.TryAddWithoutValidation(name, (IEnumerable<string?>)values);
        }
        to.Headers.Host = from.Host.Value;
        // Also for callers at a unix socket: the header tells a member not to take the proxy's certificate for the caller's.
        string caller = from.HttpContext.Connection.RemoteIpAddress?.ToString() ?? "unknown";
        to.Headers.TryAddWithoutValidation(ForwardedFor, string.Join(", ", from.Headers[ForwardedFor].Append(caller)));
    }

    public static void Copy(HttpResponseMessage from, HttpResponse to)
    {
        HashSet<string> named = new(from.Headers.Connection, StringComparer.OrdinalIgnoreCase);
        Copy(from.Headers, named, to.Headers);
        Copy(from.Content.Headers, named, to.Headers);
    }

    private static void Copy(HttpHeaders from, HashSet<string> named, IHeaderDictionary to)
    {
        foreach ((string name, HeaderStringValues values) in from.NonValidated)
        {
            if (!s_singleHop.Contains(name) && !named.Contains(name))
                to[name] = values.ToArray();
        }
    }

    /// <summary>Headers that <c>Connection</c> itself calls headers of the connection.</summary>
    private static HashSet<string> NamedBy(StringValues connection) =>
        new(connection.SelectMany(static value => (value ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)), StringComparer.OrdinalIgnoreCase);
}
