using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Etcd.Proxy.Forwarding;

/// <summary>Path and query as the caller wrote them: keys may have escaped slashes, which decoding would lose.</summary>
internal static class RawTarget
{
    private static readonly UriCreationOptions s_asItIs = new() { DangerousDisablePathAndQueryCanonicalization = true };

    /// <param name="server">Of this, scheme, host and port.</param>
    /// <param name="pathAndQuery">Begins with a slash.</param>
    public static Uri Join(Uri server, string pathAndQuery) => new(server.GetLeftPart(UriPartial.Authority) + pathAndQuery, s_asItIs);

    public static string Of(HttpContext context)
    {
        string? raw = context.Features.Get<IHttpRequestFeature>()?.RawTarget;
        if (string.IsNullOrEmpty(raw))
            return context.Request.Path.ToUriComponent() + context.Request.QueryString.ToUriComponent();
        // A client that takes us for a forward proxy writes the whole URL.
        return raw[0] == '/' || !Uri.TryCreate(raw, UriKind.Absolute, out Uri? url) ? raw : url.PathAndQuery;
    }
}
