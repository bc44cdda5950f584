using System.Text;
using Etcd.Api.V2.Auth;
using Etcd.Http;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Etcd.Api.V2;

/// <summary>Everything below <c>/v2</c> on the client listeners (<c>--enable-v2</c>).</summary>
public sealed class V2Endpoints : IDisposable
{
    private const string Keys = "/v2/keys", Members = "/v2/members", Machines = "/v2/machines", Stats = "/v2/stats/", Auth = "/v2/auth";

    private readonly KeyWatches _watches;
    private readonly KeysEndpoint _keys;
    private readonly MembersEndpoint _members;
    private readonly MachinesEndpoint _machines;
    private readonly StatsEndpoint _stats;
    private readonly AuthEndpoint _auth;

    /// <param name="commonHeaders">Those that all HTTP answers get; null if that depends on the request.</param>
    public V2Endpoints(IMember member, ApiOptions options, TimeProvider clock, IReadOnlyList<(string Name, string Value)>? commonHeaders)
    {
        var reply = new V2Reply(member);
        var calls = new KeyCalls(member, clock);
        var transfers = new V2Transfers(options, clock);
        _watches = new KeyWatches(member, reply, transfers);
        var documents = new AuthDocuments(member, clock);
        var callers = new V2Callers(member, documents);
        _keys = new KeysEndpoint(reply, calls, callers, _watches, transfers, clock);
        Quick = commonHeaders is null ? null : new QuickKeys(member, reply, calls, documents, clock, commonHeaders);
        _members = new MembersEndpoint(member, reply, transfers, callers);
        _machines = new MachinesEndpoint(member);
        _stats = new StatsEndpoint(member, clock);
        _auth = new AuthEndpoint(reply, transfers, callers, documents, new AuthAccounts(member, documents));
    }

    /// <summary>A shorter way for most requests for keys; null if there is none.</summary>
    public IQuickHandler? Quick { get; }

    /// <summary>Ends requests that wait for changes; to be called when the server stops.</summary>
    public Task EndWatchesAsync() => _watches.EndAsync();

    /// <returns>False if the path does not belong to the v2 API.</returns>
    internal bool TryHandle(HttpContext context, out Task answering)
    {
        answering = Task.CompletedTask;
        if (context.Request.Path.Value?.Contains("/v2/", StringComparison.Ordinal) != true)
            return false;
        // Kestrel's path is cleaned already, and has escaped slashes left in it.
        string target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        int question = target.IndexOf('?', StringComparison.Ordinal);
        string query = question < 0 ? "" : target[(question + 1)..];
        string escapedPath = question < 0 ? target : target[..question];
        if (escapedPath.Length == 0 || escapedPath[0] != '/')
            escapedPath = new Uri(escapedPath).AbsolutePath; // A client that takes us for a proxy names the whole URL.
        if (GoUrl.Unescape(Encoding.UTF8.GetBytes(escapedPath), plusIsBlank: false, out string path) is not null)
            return false;
        string clean = GoUrl.CleanPath(path);
        answering = clean == path ? HandleAsync(context, path, query) : RedirectAsync(context, clean, query);
        return true;
    }

    public void Dispose() => _watches.Dispose();

    private static bool IsBelow(string path, string root) =>
        path.StartsWith(root, StringComparison.Ordinal) && (path.Length == root.Length || path[root.Length] == '/');

    private async Task HandleAsync(HttpContext context, string path, string query)
    {
        try
        {
            await RouteAsync(context, path, query);
        }
        catch (V2StoreException refused)
        {
            V2Reply.WriteError(context, refused.Error);
        }
        catch (V2HttpException refused)
        {
            V2Reply.WriteMessage(context, refused.Status, refused.Message);
        }
        catch (EtcdException)
        {
            // Compat: only the log has the reason.
            V2Reply.WriteMessage(context, StatusCodes.Status500InternalServerError, "Internal Server Error");
        }
    }

    private Task RouteAsync(HttpContext context, string path, string query)
    {
        if (IsBelow(path, Keys))
            return _keys.HandleAsync(context, path[Keys.Length..], query);
        if (IsBelow(path, Members))
            return _members.HandleAsync(context, path[Members.Length..]);
        if (IsBelow(path, Auth))
            return _auth.HandleAsync(context, path[Auth.Length..]);
        if (path.StartsWith(Stats, StringComparison.Ordinal))
            return _stats.HandleAsync(context, path[Stats.Length..]);
        return path == Machines ? _machines.HandleAsync(context) : PlainReply.NotFoundAsync(context);
    }

    /// <summary>As Go's request multiplexer answers a path that is not clean.</summary>
    private static Task RedirectAsync(HttpContext context, string cleanPath, string query)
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
