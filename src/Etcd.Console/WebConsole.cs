using Etcd.Console.Learn;
using Etcd.Console.Live;
using Etcd.Console.Pages;
using Etcd.Server;
using Microsoft.AspNetCore.Http;

namespace Etcd.Console;

/// <summary>The page below <c>/console/</c> and the data for it that the API does not have. Everything else it asks of the API, like any client.</summary>
public sealed class WebConsole : IAsyncDisposable
{
    private const string Root = "/console";

    private readonly ClusterAsker _asker;
    private readonly Pulse _cluster, _raft;
    private readonly EventStream _clusterEvents, _raftEvents;
    private readonly Visitors _visitors;
    private readonly WatchList _watches;

    public WebConsole(IMember member, ClusterAsker asker, TimeProvider clock)
    {
        _asker = asker;
        _visitors = new Visitors(member);
        _watches = new WatchList(member);
        var look = new ClusterLook(asker);
        _cluster = new Pulse(look.LookAsync, look.Forget, TimeSpan.FromSeconds(1), clock);
        _clusterEvents = new EventStream(_visitors, _cluster);
        var raft = new RaftLook(member, asker);
        _raft = new Pulse(raft.LookAsync, static () => { }, TimeSpan.FromMilliseconds(250), clock);
        _raftEvents = new EventStream(_visitors, _raft);
    }

    /// <summary>Whether a request is for the console.</summary>
    public static bool Owns(PathString path) => path.StartsWithSegments(Root, StringComparison.Ordinal);

    /// <summary>Answers a request for a path that <see cref="Owns"/> is true for.</summary>
    public Task HandleAsync(HttpContext context)
    {
        if (!HttpMethods.IsGet(context.Request.Method) && !HttpMethods.IsHead(context.Request.Method))
        {
            context.Response.StatusCode = StatusCodes.Status405MethodNotAllowed;
            context.Response.Headers.Allow = "GET, HEAD";
            return Task.CompletedTask;
        }
        string path = context.Request.Path.Value![Root.Length..];
        if (path.Length == 0)
        {
            // Its links are relative to the folder.
            context.Response.Redirect(Root + "/", permanent: true);
            return Task.CompletedTask;
        }
        return path switch
        {
            "/events" => _visitors.AdmitAsync(context, _ => _clusterEvents.HandleAsync(context)),
            "/events/raft" => _visitors.AdmitAsync(context, _ => _raftEvents.HandleAsync(context)),
            "/data/watches" => _visitors.AdmitAsync(context, visitor => _watches.HandleAsync(context, visitor)),
            "/data/scenes" => _visitors.AdmitAsync(context, _ => LearnEndpoint.ScenesAsync(context)),
            "/data/frames" => _visitors.AdmitAsync(context, _ => LearnEndpoint.FramesAsync(context)),
            _ => PageFiles.HandleAsync(context, path[1..]),
        };
    }

    /// <summary>Ends all event streams; the server stops.</summary>
    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        await _raft.DisposeAsync();
        _asker.Dispose();
    }
}
