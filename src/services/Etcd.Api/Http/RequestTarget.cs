using System.Text;
using Etcd.Api.V2;
using Etcd.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Etcd.Api.Http;

/// <summary>The path and query of a request, as Go's HTTP server reads them.</summary>
internal static class RequestTarget
{
    /// <returns>The decoded path, null if it has a bad escape, and the query without its question mark.</returns>
    public static (string? Path, string Query) Of(HttpContext context)
    {
        // Kestrel's path is cleaned already, and has escaped slashes left in it.
        string target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        int question = target.IndexOf('?', StringComparison.Ordinal);
        string escapedPath = question < 0 ? target : target[..question];
        if (escapedPath.Length == 0 || escapedPath[0] != '/')
            escapedPath = new Uri(escapedPath).AbsolutePath; // A client that takes us for a proxy names the whole URL.
        bool isValid = GoUrl.Unescape(Encoding.UTF8.GetBytes(escapedPath), plusIsBlank: false, out string path) is null;
        return (isValid ? path : null, question < 0 ? "" : target[(question + 1)..]);
    }

    /// <summary>Responds to a request that no route serves. Doubled slashes, which come from an endpoint that ends with one, are
    /// redirected.</summary>
    public static Task RedirectOrRejectAsync(HttpContext context) =>
        context.Request.Path.Value?.Contains("//", StringComparison.Ordinal) == true && Of(context) is ({ } path, var query)
            ? RedirectAsync(context, GoUrl.CleanPath(path), query)
            : PlainReply.NotFoundAsync(context);

    /// <summary>As Go's request multiplexer answers a path that is not clean.</summary>
    public static Task RedirectAsync(HttpContext context, string cleanPath, string query)
    {
        string location = new PathString(cleanPath).ToUriComponent() + (query.Length > 0 ? "?" + query : "");
        context.Response.StatusCode = StatusCodes.Status301MovedPermanently;
        context.Response.Headers.Location = location;
        if (!HttpMethods.IsGet(context.Request.Method) && !HttpMethods.IsHead(context.Request.Method))
            return Task.CompletedTask;
        context.Response.ContentType = "text/html; charset=utf-8";
        byte[] body = Encoding.UTF8.GetBytes($"<a href=\"{System.Net.WebUtility.HtmlEncode(location)}\">Moved Permanently</a>.\n\n");
        context.Response.ContentLength = body.Length;
        return context.Response.Body.WriteAsync(body, 0, body.Length, context.RequestAborted);
    }
}
