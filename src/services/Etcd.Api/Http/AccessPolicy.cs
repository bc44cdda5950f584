using System.Globalization;
using System.Text;
using Etcd.Foundation;
using Etcd.Http;
using Etcd.Networking;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.Http;

/// <summary>Which hosts a request may name (<c>--host-whitelist</c>) and which origins a browser may come from
/// (<c>--cors</c>); docs/secure/security.md#web-pages.</summary>
/// <param name="hosts">Host names without port; <c>*</c> allows all. Only asked on clear-text connections. If it is empty, a browser may
/// name only an address or one of <paramref name="ownNames"/>.</param>
/// <param name="origins">Origins besides the server's own; <c>*</c> allows all.</param>
/// <param name="ownNames">The host names in the server's URLs.</param>
public sealed class AccessPolicy(IEnumerable<string> hosts, IEnumerable<string> origins, IReadOnlyCollection<string> ownNames)
{
    private const string Any = "*";

    /// <summary>Headers of answers while every origin may read them.</summary>
    private static readonly (string Name, string Value)[] s_openHeaders =
    [
        ("Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE"),
        ("Access-Control-Allow-Origin", Any),
        ("Access-Control-Allow-Headers", "accept, content-type, authorization"),
    ];

    private readonly HashSet<string> _hosts = new(hosts.SelectMany(Spellings), StringComparer.Ordinal);
    private readonly HashSet<string> _origins = new(origins, StringComparer.Ordinal);

    /// <summary>Headers of every response to a caller that is not a browser; null if they depend on the request, or if some of those
    /// requests are rejected.</summary>
    internal IReadOnlyList<(string Name, string Value)>? CommonHeaders => IsAnyHostAllowed && !NamesSomeOrigins ? s_openHeaders : null;

    private bool IsAnyHostAllowed => _hosts.Count == 0 || _hosts.Contains(Any);

    private bool NamesSomeOrigins => _origins.Count > 0 && !_origins.Contains(Any);

    /// <summary>Whether <c>--cors</c> allows the page that has sent this request.</summary>
    public bool Invites(HttpContext context) => _origins.Contains(Any) || _origins.Contains(context.Request.Headers.Origin.ToString());

    /// <summary>Responds to requests for unknown hosts, to those of other sites, and to preflight requests.</summary>
    /// <returns>False to go on.</returns>
    public bool TryHandle(HttpContext context, out Task answering)
    {
        var browser = new BrowserRequest(name => context.Request.Headers[name]);
        bool isUninvitedPage = browser.IsFromBrowser && !Invites(context);
        if (!IsHostAllowed(context, isUninvitedPage))
        {
            answering = RefuseHostAsync(context);
            return true;
        }
        if (isUninvitedPage && browser.IsFromOtherSite)
        {
            answering = PlainReply.ErrorAsync(
                context, StatusCodes.Status403Forbidden, "This etcd rejects requests from a page of another origin, unless --cors names it.");
            return true;
        }
        // Compat: by default, other callers get Go's headers. A browser does not, because it may keep the response for another page.
        if (!isUninvitedPage && (browser.IsFromBrowser || !NamesSomeOrigins))
            AddCorsHeaders(context);
        // Answered with status 200 and nothing else.
        answering = Task.CompletedTask;
        return HttpMethods.IsOptions(context.Request.Method);
    }

    private bool IsHostAllowed(HttpContext context, bool isUninvitedPage) =>
        context.Features.Get<ClientConnection>() is { IsSecure: true } || context.Request.IsHttps
        || (_hosts.Count == 0 ? !isUninvitedPage || !BrowserRequest.IsForeignName(HostOf(context), ownNames) : IsListed(HostOf(context)));

    // Go lists an IPv6 address without its brackets.
    private bool IsListed(string host) => _hosts.Contains(Any) || _hosts.Contains(host) || _hosts.Contains(host.Trim('[', ']'));

    /// <summary>Clients send an international name as Punycode.</summary>
    private static string[] Spellings(string host)
    {
        try
        {
            return Ascii.IsValid(host) ? [host] : [host, new IdnMapping().GetAscii(host)];
        }
        catch (ArgumentException)
        {
            return [host];
        }
    }

    // Not Request.Host, which decodes international names and throws for a malformed one.
    private static string HostOf(HttpContext context) => new HostString(context.Request.Headers.Host.ToString()).Host;

    private static Task RefuseHostAsync(HttpContext context)
    {
        string host = HostOf(context);
        if (host.Length == 0)
        {
            return PlainReply.ErrorAsync(
                context, StatusCodes.Status421MisdirectedRequest,
                "The request names no host. Send a Host header that --host-whitelist lists.");
        }
        return PlainReply.ErrorAsync(
            context,
            StatusCodes.Status421MisdirectedRequest,
            $"""
            This etcd does not answer requests for the host "{host}".

            A web page could have sent your browser here under a name of its own ("DNS rebinding", CVE-2018-5702). If the name is right, either
            - use TLS: requests over HTTPS may name any host, or
            - allow the name: {ShellLine.Of($"etcd --host-whitelist {host}")}
            """);
    }

    private void AddCorsHeaders(HttpContext context)
    {
        foreach ((string name, string value) in s_openHeaders)
            context.Response.Headers[name] = value;
        if (NamesSomeOrigins)
            context.Response.Headers.AccessControlAllowOrigin = context.Request.Headers.Origin;
    }
}
