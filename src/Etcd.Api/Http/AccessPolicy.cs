using System.Globalization;
using System.Text;
using Etcd.Http;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.Http;

/// <summary>Which hosts a request may name (<c>--host-whitelist</c>) and which origins a browser may come from
/// (<c>--cors</c>); docs/formats/peer.md#browsers.</summary>
/// <param name="hosts">Host names without port; <c>*</c> allows all. Only asked on clear-text connections.</param>
/// <param name="origins">Origins; <c>*</c> allows all.</param>
public sealed class AccessPolicy(IEnumerable<string> hosts, IEnumerable<string> origins)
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

    /// <summary>Headers that every answer gets; null if that depends on the request, or not every request is answered.</summary>
    internal IReadOnlyList<(string Name, string Value)>? CommonHeaders => IsAnyHostAllowed && IsAnyOriginAllowed ? s_openHeaders : null;

    private bool IsAnyHostAllowed => _hosts.Count == 0 || _hosts.Contains(Any);

    internal bool IsAnyOriginAllowed => _origins.Count == 0 || _origins.Contains(Any);

    /// <summary>Whether <c>--cors</c> lists this very origin.</summary>
    internal bool Names(string origin) => _origins.Contains(origin);

    /// <summary>Answers requests for unknown hosts, and preflight requests.</summary>
    /// <returns>False to go on.</returns>
    public bool TryHandle(HttpContext context, out Task answering)
    {
        if (!IsHostAllowed(context))
        {
            answering = RefuseHostAsync(context);
            return true;
        }
        AddCorsHeaders(context);
        // Answered with status 200 and nothing else.
        answering = Task.CompletedTask;
        return HttpMethods.IsOptions(context.Request.Method);
    }

    private bool IsHostAllowed(HttpContext context) =>
        IsAnyHostAllowed
        || context.Features.Get<ClientConnection>() is { IsSecure: true }
        || _hosts.Contains(HostOf(context))
        || _hosts.Contains(HostOf(context).Trim('[', ']')); // Go lists an IPv6 address without its brackets.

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
            - allow the name: etcd --host-whitelist "{host}"
            """);
    }

    private void AddCorsHeaders(HttpContext context)
    {
        string origin = IsAnyOriginAllowed ? Any : context.Request.Headers.Origin.ToString();
        if (origin != Any && !_origins.Contains(origin))
            return;
        foreach ((string name, string value) in s_openHeaders)
            context.Response.Headers[name] = value;
        context.Response.Headers.AccessControlAllowOrigin = origin;
    }
}
