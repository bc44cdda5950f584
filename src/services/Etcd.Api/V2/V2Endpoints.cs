using Etcd.Api.Http;
using Etcd.Api.Pipeline;
using Etcd.Api.V2.Auth;
using Etcd.Audit.Records;
using Etcd.Grpc;
using Etcd.Http;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Etcd.Store.V2;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.V2;

/// <summary>Everything below <c>/v2</c> on the client listeners (<c>--enable-v2</c>).</summary>
internal sealed class V2Endpoints : IDisposable
{
    private const string Keys = "/v2/keys", Members = "/v2/members", Machines = "/v2/machines", Stats = "/v2/stats", Auth = "/v2/auth";

    private readonly IMember _member;
    private readonly V2Callers _callers;
    private readonly KeyWatches _watches;
    private readonly RequestPipeline _pipeline;
    private readonly HttpRoute[] _routes;

    public V2Endpoints(
        IMember member, ApiOptions options, AccessPolicy access, RequestPipeline pipeline, Callers v3Callers, V2Metrics metrics, TimeProvider clock)
    {
        (_member, _pipeline) = (member, pipeline);
        var reply = new V2Reply(member);
        var calls = new KeyCalls(member, metrics, clock);
        var documents = new AuthDocuments(member, clock);
        V2Callers callers = _callers = new V2Callers(member, documents, v3Callers, options.IsV2Explicit);
        _watches = new KeyWatches(member, reply, callers, metrics, pipeline.Audit);
        Quick = access.CommonHeaders is { } headers ? new QuickKeys(member, pipeline, reply, calls, callers, documents, clock, headers) : null;
        var keys = new KeysEndpoint(reply, calls, callers, _watches, clock);
        var members = new MembersEndpoint(member, reply, callers);
        var auth = new AuthEndpoint(reply, callers, documents, new AuthAccounts(member, documents));
        var stats = new StatsEndpoint(member, clock);
        var machines = new MachinesEndpoint(member);
        Cost accounts = Costs.Whole(_ => V2Reply.CostOf(member.V2.AnswerBytes(V2Path.AuthRoot, recursive: true, long.MaxValue)));
        _routes =
        [
            Route(Keys, static (_, _) => V2Right.Keys, Costs.ReservedByHandler, (context, key) => keys.HandleAsync(context, key, RequestTarget.Of(context).Query)),
            Route(Members, static (isGet, _) => isGet ? V2Right.Status : V2Right.Membership, Costs.Small, members.HandleAsync),
            Route(Auth, static (isGet, rest) => isGet && Auth + rest == "/v2/auth/enable" ? V2Right.Status : V2Right.Accounts, accounts, auth.HandleAsync),
            Route(Stats, static (_, _) => V2Right.Status, Costs.Small, (context, rest) => stats.HandleAsync(context, rest.Length > 0 ? rest[1..] : "")),
            Route(Machines, static (_, _) => V2Right.Status, Costs.Small, (context, rest) =>
                rest.Length == 0 ? machines.HandleAsync(context) : PlainReply.NotFoundAsync(context)),
        ];
    }

    /// <summary>A shorter way for most requests for keys; null if there is none.</summary>
    public IQuickHandler? Quick { get; }

    public IEnumerable<HttpRoute> Routes => _routes;

    /// <summary>Ends requests that wait for changes; to be called when the server stops.</summary>
    public Task EndWatchesAsync() => _watches.EndAsync();

    /// <returns>False if the path does not belong to the v2 API.</returns>
    public bool TryHandle(HttpContext context, out Task answering)
    {
        answering = Task.CompletedTask;
        if (context.Request.Path.Value?.Contains("/v2/", StringComparison.Ordinal) != true
            || RequestTarget.Of(context) is not ({ } path, var query))
            return false;
        if (GoUrl.CleanPath(path) is var clean && clean != path)
            answering = RequestTarget.RedirectAsync(context, clean, query);
        else if (Array.Find(_routes, route => IsBelow(path, route.Path)) is { } route)
            answering = route.ServeAsync(context, _pipeline);
        else
            return false;
        return true;
    }

    public void Dispose() => _watches.Dispose();

    private static bool IsBelow(string path, string root) =>
        path.StartsWith(root, StringComparison.Ordinal) && (path.Length == root.Length || path[root.Length] == '/');

    private static Verb VerbOf(string route, HttpContext context) => route switch
    {
        Keys when context.Request.Method == "GET" && KeyRequest.AsksToWait(RequestTarget.Of(context).Query) => Verbs.V2Watch,
        Keys => V2Records.OfKeys(context.Request.Method),
        Members => V2Records.OfMembers(context.Request.Method),
        Auth => V2Records.OfAuth(context.Request.Method),
        _ => Verbs.Status,
    };

    private static async Task HandleAsync(HttpContext context, Func<HttpContext, string, Task> handler, string rest)
    {
        try
        {
            await handler(context, rest);
        }
        catch (V2StoreException refused)
        {
            V2Reply.WriteError(context, refused.Error);
        }
        catch (V2HttpException refused)
        {
            V2Reply.WriteMessage(context, refused.Status, refused.Message);
        }
    }

    private static Task RejectAsync(HttpCall call, GrpcStatus status)
    {
        if (status == EtcdError.NotReady)
            call.Context.Abort(); // Clients of the v2 API go to the next member when a connection breaks, not when a response is an error.
        else if (status == EtcdError.AuditUnavailable)
            V2Reply.WriteError(call.Context, KeyCalls.Unaudited);
        else if (status != EtcdError.PermissionDenied)
            V2Reply.WriteMessage(call.Context, StatusCodes.Status500InternalServerError, "Internal Server Error"); // Compat: without the reason.
        else if (call.Route == Keys)
            V2Reply.WriteError(call.Context, KeysEndpoint.Unauthorized);
        else
            V2Reply.WriteMessage(call.Context, V2Callers.Unauthorized.Status, V2Callers.Unauthorized.Message);
        return Task.CompletedTask;
    }

    /// <param name="right">From whether the request is a GET, and from what follows the route's path.</param>
    private HttpRoute Route(string path, Func<bool, string, V2Right> right, Cost cost, Func<HttpContext, string, Task> handler)
    {
        return new HttpRoute(path, call => HandleAsync(call.Context, handler, RestOf(call.Context)))
        {
            Right = call => CheckAsync(((HttpCall)call).Context),
            Cost = cost,
            Verb = Verbs.Status,
            VerbOfRequest = call => VerbOf(path, ((HttpCall)call).Context),
            Describe = path == Keys ? (call, subject) => V2Records.AddKey(VerbOf(Keys, call.Context), RestOf(call.Context), subject) : null,
            IsLasting = path == Keys,
            Reject = RejectAsync,
        };

        string RestOf(HttpContext context) => RequestTarget.Of(context).Path![path.Length..];

        async ValueTask<EtcdError?> CheckAsync(HttpContext context) =>
            !_member.IsReady ? EtcdError.NotReady
            : await _callers.PassesV3Async(context, right(context.Request.Method == "GET", RestOf(context))) ? null
            : EtcdError.PermissionDenied;
    }
}
