using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Http;
using Etcd.Networking;
using Etcd.Peer.Connections;
using Etcd.Protocol.Errors;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Etcd.Peer.Serving;

/// <summary>Takes requests straight from Kestrel, checks the right of their <see cref="PeerRoute"/>, and hands them to it.</summary>
internal sealed class PeerApplication(PeerNetwork network, PeerRights rights, Logger log, CancellationToken stopping)
    : IHttpApplication<HttpContext>
{
    public required RaftEndpoints Raft { get; init; }

    public required SnapshotEndpoint Snapshots { get; init; }

    public required QuestionEndpoints Questions { get; init; }

    public required LeaseEndpoints Leases { get; init; }

    public required RepairEndpoints Repairs { get; init; }

    /// <summary>Null without <c>--ca-dir</c>.</summary>
    public ManagedEndpoints? Managed { get; init; }

    /// <summary>Null without <c>--statefulset</c>.</summary>
    public PodEndpoint? Pods { get; init; }

    public Action<InvariantException>? InvariantFailed { get; init; }

    public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

    public void DisposeContext(HttpContext context, Exception? exception)
    {
    }

    public async Task ProcessRequestAsync(HttpContext context)
    {
        try
        {
            if (new BrowserRequest(name => context.Request.Headers[name]).IsFromBrowser)
            {
                await PlainReply.ErrorAsync(context, StatusCodes.Status403Forbidden, "this is the port for members; it rejects browsers");
                return;
            }
            PeerRoute? route = PeerRoute.Find(context.Request.Path.Value ?? "") is { } found && found.IsServedBy(this) ? found : null;
            await (Managed is null || route is { Right: PeerRight.Newcomer }
                ? RouteAsync(context, route)
                : Managed.UnlessRemovedAsync(context, http => RouteAsync(http, route)));
        }
        catch (OperationCanceledException)
        {
            context.Abort(); // The other member is gone, or this one stops.
        }
        catch (BadHttpRequestException)
        {
            throw; // Kestrel answers it with the right status.
        }
        catch (IOException)
        {
            context.Abort();
        }
        catch (EtcdException stopped) when (stopped.Error == EtcdError.Stopped)
        {
            context.Abort();
        }
        catch (Exception e)
        {
            log.Error("a request of a peer failed", ("path", context.Request.Path.Value), ("error", e.ToString()));
            context.Abort();
            if (e is InvariantException broken)
                InvariantFailed?.Invoke(broken);
        }
    }

    public Task StreamAsync(HttpContext http, NetworkContext started) => Raft.StreamAsync(http, started, stopping);

    public async Task WithRaftAsync(HttpContext http, Func<HttpContext, NetworkContext, Task> handle)
    {
        ProcessEnd.MarkEssential();
        if (network.Context is { } started)
            await handle(http, started);
        else
            await PlainReply.ErrorAsync(http, StatusCodes.Status503ServiceUnavailable, "the member is starting");
    }

    private async Task RouteAsync(HttpContext http, PeerRoute? route)
    {
        if (network.IsStopped)
            http.Abort(); // As the listener will in a moment. Peers take that for the end of the member.
        else if (rights.IsWithdrawn(http))
            http.Abort(); // The caller's next handshake tells it why.
        else if (route is null)
            await PlainReply.NotFoundAsync(http);
        else if (await rights.AdmitAsync(http, route.Right))
            await (route.Method is null || HttpMethods.Equals(route.Method, http.Request.Method)
                ? route.HandleAsync(this, http)
                : PlainReply.MethodNotAllowedAsync(http, route.Method));
    }
}
