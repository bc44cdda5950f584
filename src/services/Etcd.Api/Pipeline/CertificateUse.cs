using Microsoft.AspNetCore.Http;

namespace Etcd.Api.Pipeline;

/// <summary>Tells the HTTP requests that the holder of a client certificate makes from those that others make through it.</summary>
/// <remarks>A proxy shows its own certificate for all its clients, and a browser shows its user's for any page that asks.</remarks>
internal static class CertificateUse
{
    public static bool IsByHolder(HttpRequest request) => !IsForwarded(request.Headers) && !IsFromOtherOrigin(request.Headers);

    private static bool IsForwarded(IHeaderDictionary headers) =>
        headers.ContainsKey("X-Forwarded-For") || headers.ContainsKey("Forwarded");

    /// <summary>A page can set neither header. Older browsers and WebSockets send only the second. The host can be trusted, because the
    /// browser has checked it against this member's certificate.</summary>
    private static bool IsFromOtherOrigin(IHeaderDictionary headers) => headers.TryGetValue("Sec-Fetch-Site", out var site)
        ? site.ToString() is not ("same-origin" or "none")
        : headers.Origin.Count > 0 && !string.Equals(headers.Origin, $"https://{headers.Host}", StringComparison.OrdinalIgnoreCase);
}
