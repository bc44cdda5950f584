using System.Net;

namespace Etcd.Networking;

/// <summary>What the headers of an HTTP request say about the web page that has sent it (docs/secure/security.md#web-pages).</summary>
/// <remarks>A page cannot set or remove <c>Origin</c>, <c>Host</c> or a header that begins with <c>Sec-</c>, and it cannot remove
/// <c>Accept-Language</c>.</remarks>
/// <param name="header">Returns the value of a header, or null if the request lacks it.</param>
public readonly struct BrowserRequest(Func<string, string?> header)
{
    private const string Site = "sec-fetch-site", Mode = "sec-fetch-mode", Language = "accept-language", OriginHeader = "origin";

    /// <summary>Every request of a browser has one of these headers.</summary>
    public static IReadOnlyList<string> Marks { get; } = [OriginHeader, Site, Language];

    public string? Origin => header(OriginHeader);

    /// <remarks>A GET from a page's own origin has only a language if it is sent without TLS. Node.js sends a language too, but with a
    /// mode and no site, which no browser does.</remarks>
    public bool IsFromBrowser => Origin is not null || header(Site) is not null || (header(Language) is not null && header(Mode) is null);

    /// <summary>Whether a page of another origin has sent it. A link that somebody follows does not count.</summary>
    /// <remarks>The browser's own verdict comes first, because a proxy may have changed the host.</remarks>
    public bool IsFromOtherSite => header(Site) is { } site
        ? site is not ("same-origin" or "none") && (Origin is not null || header(Mode) != "navigate")
        : Origin is { } origin && !origin.EndsWith($"://{header("host")}", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a stranger could have pointed this name at the server, to read it as a page's own origin (DNS rebinding).</summary>
    /// <param name="host">Without a port.</param>
    /// <param name="ownNames">The names that the operator has given to the server.</param>
    public static bool IsForeignName(string host, IEnumerable<string> ownNames) => !IPAddress.TryParse(host, out _)
        && !ownNames.Append("localhost").Any(own => own.TrimEnd('.').Equals(host.TrimEnd('.'), StringComparison.OrdinalIgnoreCase));
}
