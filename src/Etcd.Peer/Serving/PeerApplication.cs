using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Http;
using Etcd.Peer.Connections;
using Etcd.Peer.Wire;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Etcd.Peer.Serving;

/// <summary>Takes requests straight from Kestrel and hands them to their endpoints (docs/formats/peer.md#endpoints).</summary>
internal sealed class PeerApplication(
    PeerNetwork network, RaftEndpoints raft, SnapshotEndpoint snapshots, QuestionEndpoints questions, LeaseEndpoints leases,
    RepairEndpoints repairs, Logger log, CancellationToken stopping) : IHttpApplication<HttpContext>
{
    private const string PromotePrefix = "/members/promote/";

    /// <summary>Null without <c>--ca-dir</c>.</summary>
    public ManagedEndpoints? Managed { get; init; }

    public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

    public void DisposeContext(HttpContext context, Exception? exception)
    {
    }

    public async Task ProcessRequestAsync(HttpContext context)
    {
        try
        {
            await (Managed is null ? RouteAsync(context) : Managed.UnlessRemovedAsync(context, RouteAsync));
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
        catch (Exception e)
        {
            log.Error("a request of a peer failed", ("path", context.Request.Path.Value), ("error", e.ToString()));
            context.Abort();
        }
    }

    private Task RouteAsync(HttpContext context)
    {
        string path = context.Request.Path.Value ?? "";
        return path switch
        {
            Pipeline.Path => WithRaftAsync(context, raft.PostAsync),
            SnapshotPost.Path => WithRaftAsync(context, snapshots.HandleAsync),
            Prober.Path => questions.ProbeAsync(context),
            "/members" => questions.MembersAsync(context),
            "/members/hashkv" => questions.HashKvAsync(context),
            RepairEndpoints.ConditionPath => repairs.ConditionAsync(context),
            RepairEndpoints.DatabasePath => repairs.DatabaseAsync(context),
            "/version" => questions.VersionAsync(context),
            "/leases" => leases.RenewAsync(context),
            "/leases/internal" => leases.TimeToLiveAsync(context),
            "/downgrade/enabled" => questions.DowngradeEnabledAsync(context),
            ManagedEndpoints.AuthorityPath when Managed is not null => Managed.AuthorityAsync(context),
            _ when path.StartsWith(StreamKinds.PathPrefix, StringComparison.Ordinal) =>
                WithRaftAsync(context, (http, started) => raft.StreamAsync(http, started, stopping)),
            _ when path.StartsWith(PromotePrefix, StringComparison.Ordinal) => questions.PromoteAsync(context, path[PromotePrefix.Length..]),
            _ => PlainReply.NotFoundAsync(context),
        };
    }

    private async Task WithRaftAsync(HttpContext http, Func<HttpContext, NetworkContext, Task> handle)
    {
        ProcessEnd.MarkEssential();
        if (network.Context is { } started)
            await handle(http, started);
        else
            await PlainReply.ErrorAsync(http, StatusCodes.Status503ServiceUnavailable, "the member is starting");
    }
}
