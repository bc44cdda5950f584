using Etcd.Api.Pipeline;
using Etcd.Audit.Records;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Traffic;

namespace Etcd.Api.Traffic;

/// <summary>trafficpb.Traffic (docs/formats/api.md#traffic).</summary>
internal sealed class TrafficService(TrafficCounter counter, Rights rights)
{
    private const string Service = "trafficpb.Traffic";

    public IEnumerable<Rpc> Routes =>
        [new(Service, "Top", TopAsync) { Verb = Verbs.Debug, Right = rights.Monitor, Cost = TrafficCounter.Cost, OnLearners = true }];

    private async ValueTask<GrpcStatus> TopAsync(ServerCall call)
    {
        TopResponse response = await counter.CountAsync(call.Parse(TopRequest.Parser), call.CancellationToken);
        // Authentication may have been switched on meanwhile.
        if (await rights.Monitor(call) is { } denial)
            return denial;
        call.WriteMessage(response);
        return GrpcStatus.Ok;
    }
}
