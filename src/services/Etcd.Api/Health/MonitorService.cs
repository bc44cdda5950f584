using System.Buffers;
using Etcd.Api.Pipeline;
using Etcd.Api.Services;
using Etcd.Audit.Records;
using Etcd.Foundation.Health;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Monitoring;
using Etcd.Server;
using Google.Protobuf;

namespace Etcd.Api.Health;

/// <summary>monitorpb.Monitor (docs/formats/api.md#monitor).</summary>
/// <param name="writeMetrics">Writes all that root may see.</param>
internal sealed class MonitorService(
    IMember member, Rights rights, ResponseHeaders headers, Action<IBufferWriter<byte>> writeMetrics, ApiOptions options,
    TimeProvider clock)
{
    /// <summary>Only for root, because an operator may have moved HTTP to another listener to keep clients from the metrics.</summary>
    public IEnumerable<Rpc> Routes =>
    [
        new("monitorpb.Monitor", "Metrics", MetricsAsync)
        {
            Right = rights.Root, Cost = Costs.Small, Verb = Verbs.Metrics, From = Readiness.HasData, OnLearners = true,
        },
    ];

    private async ValueTask<GrpcStatus> MetricsAsync(ServerCall call)
    {
        if (call.Parse(MetricsRequest.Parser).Refresh)
            await member.Health.RefreshAsync(HealthChecks.RefreshPatience, clock);
        var text = new ArrayBufferWriter<byte>();
        writeMetrics(text);
        call.WriteMessage(new MetricsResponse
        {
            Header = headers.Create(),
            Text = UnsafeByteOperations.UnsafeWrap(text.WrittenMemory),
            Leader = member.LeaderId,
            Now = clock.GetUtcNow().ToUnixTimeMilliseconds(),
            HttpUrls = { options.HttpUrls },
        });
        return GrpcStatus.Ok;
    }
}
