using System.Text;
using Etcd.Api.Http;
using Etcd.Api.V2.Auth;
using Etcd.Http;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Etcd.Api.V2;

/// <summary>Everything below <c>/v2</c> on the client listeners (<c>--enable-v2</c>).</summary>
internal sealed class V2Endpoints : IDisposable
{
    private const string Keys = "/v2/keys", Members = "/v2/members", Machines = "/v2/machines", Stats = "/v2/stats/", Auth = "/v2/auth";
    private const string AuthSwitch = "/v2/auth/enable";

    private readonly IMember _member;
    private readonly AccessPolicy _access;
    private readonly ApiOptions _options;
    private readonly V2Callers _callers;
    private readonly KeyWatches _watches;
    private readonly KeysEndpoint _keys;
    private readonly MembersEndpoint _members;
    private readonly MachinesEndpoint _machines;
    private readonly StatsEndpoint _stats;
    private readonly AuthEndpoint _auth;

    public V2Endpoints(IMember member, ApiOptions options, AccessPolicy access, RootCheck root, V2Metrics metrics, TimeProvider clock)
    {
        (_member, _options, _access) = (member, options, access);
        var reply = new V2Reply(member);
        var calls = new KeyCalls(member, metrics, clock);
        var transfers = new V2Transfers(options, clock);
        var documents = new AuthDocuments(member, clock);
        V2Callers callers = _callers = new V2Callers(member, documents, root, options.IsV2Explicit);
        _watches = new KeyWatches(member, reply, transfers, callers, metrics);
        _keys = new KeysEndpoint(reply, calls, callers, _watches, transfers, clock);
        Quick = access.CommonHeaders is { } headers ? new QuickKeys(member, reply, calls, callers, documents, clock, headers) : null;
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
    public bool TryHandle(HttpContext context, out Task answering)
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
        if (!_member.IsReady)
        {
            // Clients of the v2 API go to the next member when a connection breaks, not when a response is an error.
            context.Abort();
            return;
        }
        try
        {
            if (Route(context, path, query) is not var (right, handle))
                await PlainReply.NotFoundAsync(context);
            else if (!IsOriginAllowed(context.Request))
                throw new V2HttpException(StatusCodes.Status403Forbidden, "origin not allowed; name it in --cors, or set --enable-v2");
            else if (await _callers.PassesV3Async(context, right))
                await handle();
            else if (right == V2Right.Keys)
                V2Reply.WriteError(context, KeysEndpoint.Unauthorized);
            else
                throw V2Callers.Unauthorized;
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

    private (V2Right Right, Func<Task> Handle)? Route(HttpContext context, string path, string query)
    {
        bool isGet = context.Request.Method == "GET";
        if (IsBelow(path, Keys))
            return (V2Right.Keys, () => _keys.HandleAsync(context, path[Keys.Length..], query));
        if (IsBelow(path, Members))
            return (isGet ? V2Right.Status : V2Right.Membership, () => _members.HandleAsync(context, path[Members.Length..]));
        if (IsBelow(path, Auth))
            return (isGet && path == AuthSwitch ? V2Right.Status : V2Right.Accounts, () => _auth.HandleAsync(context, path[Auth.Length..]));
        if (path.StartsWith(Stats, StringComparison.Ordinal))
            return (V2Right.Status, () => _stats.HandleAsync(context, path[Stats.Length..]));
        return path == Machines ? (V2Right.Status, () => _machines.HandleAsync(context)) : null;
    }

    /// <summary>Browsers post forms to any site without asking it first. Unless the operator asked for the v2 API, it lets in no web page
    /// that could not use the JSON gateway either.</summary>
    private bool IsOriginAllowed(HttpRequest request) =>
        _options.IsV2Explicit || request.Headers.Origin.Count == 0 || _access.Names(request.Headers.Origin.ToString())
        || (_options.EnableGateway && _access.IsAnyOriginAllowed);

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
