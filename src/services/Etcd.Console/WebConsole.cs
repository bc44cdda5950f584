using Etcd.Api;
using Etcd.Api.Pipeline;
using Etcd.Api.Traffic;
using Etcd.Audit.Records;
using Etcd.Console.Learn;
using Etcd.Console.Live;
using Etcd.Console.Pages;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Microsoft.AspNetCore.Http;

namespace Etcd.Console;

/// <summary>The page below <c>/console/</c> and the data for it that the API does not have. Everything else it asks of the API, like any client.</summary>
public sealed class WebConsole : IAsyncDisposable
{
    private const string Root = "/console";

    /// <summary>The longest list of watches, or of frames.</summary>
    private static readonly Cost s_page = Costs.Whole(static _ => 256 << 10);

    private readonly ClusterAsker _asker;
    private readonly Pulse _cluster, _raft;
    private readonly IMember _member;
    private readonly ApiOptions _options;
    private readonly Right _user, _monitor, _root;
    private readonly SecurityLook _security;
    private readonly TrafficLook _traffic;
    private readonly RootMetricsLook _rootMetrics;

    public WebConsole(IMember member, EtcdApi api, ClusterAsker asker, ConsoleOptions options, TimeProvider clock)
    {
        (_member, _user, _monitor, _root, _asker) = (member, api.Rights.User, api.Rights.Monitor, api.Rights.Root, asker);
        _options = api.Options;
        _security = new SecurityLook(member, api.Security.Read, asker);
        _traffic = new TrafficLook(member, api.Traffic, asker);
        _rootMetrics = new RootMetricsLook(member, api.Http.AdminMetrics, asker);
        var look = new ClusterLook(asker, options.ClusterName);
        _cluster = new Pulse(look.LookAsync, look.Forget, TimeSpan.FromSeconds(1), clock);
        var raft = new RaftLook(member, asker);
        _raft = new Pulse(raft.LookAsync, static () => { }, TimeSpan.FromMilliseconds(250), clock);
    }

    /// <summary>The data is for those who may ask for a member's status: everybody, or with authentication on every user. What
    /// the API tells only root and monitors needs that right here too.</summary>
    public IEnumerable<HttpRoute> Routes =>
    [
        Data("/events", Costs.Small, new EventStream(_member, _user, _cluster).HandleAsync),
        Data("/events/raft", Costs.Small, new EventStream(_member, _user, _raft).HandleAsync),
        Data("/data/watches", s_page, new WatchList(_member).HandleAsync),
        Data("/data/limits", Costs.Small, LimitsAsync),
        Data("/data/user", Costs.Small, UserAsync),
        Data("/data/security", s_page, _security.HandleAsync, _monitor),
        Data("/data/clients", s_page, _rootMetrics.SendClientsAsync, _monitor),
        Data("/data/problems", s_page, _rootMetrics.SendProblemsAsync, _monitor),
        Data("/data/top", TrafficCounter.Cost, _traffic.HandleAsync, _monitor),
        Data("/data/scenes", s_page, static call => LearnEndpoint.ScenesAsync(call.Context)),
        Data("/data/frames", s_page, static call => LearnEndpoint.FramesAsync(call.Context)),
        Route("/logout", Costs.Small, call => OnlyAsync(call, LogOutAsync, HttpMethods.Post), Rights.Anybody),
        new(Root, call => OnlyGetAsync(call, FileAsync)) { Right = Rights.Anybody, Cost = Costs.Small, Verb = Verbs.Console, IsPrefix = true },
    ];

    /// <summary>Ends all event streams; the server stops.</summary>
    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        await _raft.DisposeAsync();
        _asker.Dispose();
    }

    private static Task OnlyGetAsync(HttpCall call, Func<HttpCall, Task> handler) =>
        OnlyAsync(call, handler, HttpMethods.Get, HttpMethods.Head);

    private static Task OnlyAsync(HttpCall call, Func<HttpCall, Task> handler, params string[] methods)
    {
        if (methods.Contains(call.Context.Request.Method, StringComparer.OrdinalIgnoreCase))
            return handler(call);
        call.Context.Response.StatusCode = StatusCodes.Status405MethodNotAllowed;
        call.Context.Response.Headers.Allow = string.Join(", ", methods);
        return Task.CompletedTask;
    }

    private static Task FileAsync(HttpCall call)
    {
        if (call.Context.Request.Path.Value![Root.Length..] is ['/', .. string name])
            return PageFiles.HandleAsync(call.Context, name);
        // Its links are relative to the folder.
        call.Context.Response.Redirect(Root + "/", permanent: true);
        return Task.CompletedTask;
    }

    private static Task RejectAsync(HttpCall call, GrpcStatus status)
    {
        HttpResponse response = call.Context.Response;
        if (status.Code == StatusCode.Unavailable)
            (response.StatusCode, response.Headers.RetryAfter) = (StatusCodes.Status503ServiceUnavailable, "1");
        else if (status.Code == StatusCode.PermissionDenied)
            response.StatusCode = StatusCodes.Status403Forbidden;
        else
            response.StatusCode = StatusCodes.Status401Unauthorized;
        return Task.CompletedTask;
    }

    /// <summary>An import checks its file against these before it writes.</summary>
    private Task LimitsAsync(HttpCall call) => JsonAnswer.SendAsync(call.Context, json =>
    {
        json.WriteNumber("txnOps", _options.MaxTxnOps);
        json.WriteNumber("requestBytes", _options.MaxRequestBytes);
    });

    /// <summary>A page that has not logged in by itself does not know its user.</summary>
    private async Task UserAsync(HttpCall call)
    {
        bool isRoot = await _root(call) is null, mayMonitor = await _monitor(call) is null;
        await JsonAnswer.SendAsync(call.Context, json =>
        {
            json.WriteString("name", call.Caller?.Name ?? "");
            json.WriteBoolean("isRoot", isRoot);
            json.WriteBoolean("mayMonitor", mayMonitor);
        });
    }

    private async Task LogOutAsync(HttpCall call)
    {
        try
        {
            await _member.LogOutAsync(Callers.TokenOf(call) ?? "", call.CancellationToken);
            call.Context.Response.StatusCode = StatusCodes.Status204NoContent;
        }
        catch (EtcdException failure)
        {
            call.Context.Response.StatusCode =
                failure.Error == EtcdError.InvalidAuthToken ? StatusCodes.Status400BadRequest : StatusCodes.Status503ServiceUnavailable;
            await JsonAnswer.SendAsync(call.Context, json => json.WriteString("message", failure.Error.Message));
        }
    }

    /// <summary>Until the member has caught up, it does not know whether authentication is on. Without a quorum it never does, so only
    /// the certificate of root or a monitor gets in, which could also read the metrics over gRPC at this point.</summary>
    private async ValueTask<EtcdError?> AdmitEarlyAsync(Call call) =>
        _member.Readiness >= Readiness.HasData && _member.Auth.Current.Enabled && Callers.TokenOf(call) is null
        && await _monitor(call) is null
            ? null
            : EtcdError.NotReady;

    private HttpRoute Data(string path, Cost cost, Func<HttpCall, Task> handler, Right? right = null) =>
        Route(path, cost, call => OnlyGetAsync(call, handler), right);

    private HttpRoute Route(string path, Cost cost, Func<HttpCall, Task> handler, Right? right = null) => new(
        Root + path, call => handler(call))
    {
        Right = call =>
        {
            IHeaderDictionary headers = ((HttpCall)call).Context.Response.Headers;
            (headers.CacheControl, headers.XContentTypeOptions) = ("no-store", "nosniff");
            return _member.IsReady ? (right ?? _user)(call) : AdmitEarlyAsync(call);
        },
        Cost = cost,
        Verb = Verbs.Console,
        // As in the JSON API, without which most pages would not work.
        Accepts = _options.IsManaged ? Credentials.Token | Credentials.Certificate : Credentials.Token,
        IsLasting = true,
        Reject = RejectAsync,
    };
}
