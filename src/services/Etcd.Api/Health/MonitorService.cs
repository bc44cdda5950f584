using System.Buffers;
using Etcd.Api.Pipeline;
using Etcd.Api.Services;
using Etcd.Audit.Records;
using Etcd.Foundation.Health;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Monitoring;
using Etcd.Server;
using Etcd.Server.Corruption;
using Etcd.Store.Mvcc;
using Google.Protobuf;

namespace Etcd.Api.Health;

/// <summary>monitorpb.Monitor (docs/formats/api.md#monitor).</summary>
/// <param name="writeMetrics">Writes all metrics, also those that name callers.</param>
internal sealed class MonitorService(
    IMember member, Rights rights, ResponseHeaders headers, Action<IBufferWriter<byte>> writeMetrics, ApiOptions options,
    TimeProvider clock)
{
    /// <summary>Not for every user, because an operator may have moved HTTP to another listener to keep clients from the metrics.</summary>
    public IEnumerable<Rpc> Routes =>
    [
        new("monitorpb.Monitor", "Metrics", MetricsAsync)
        {
            Right = rights.Monitor, Cost = Costs.Small, Verb = Verbs.Metrics, From = Readiness.HasData, OnLearners = true,
        },
        new("monitorpb.Monitor", "Compare", CompareAsync)
        {
            Right = rights.Monitor, Cost = Costs.Small, Verb = Verbs.Hash, From = Readiness.HasData,
        },
    ];

    /// <summary>The hashes stay here. They are CRCs, so those of two revisions give a short value away, and confirm a guess of any.
    /// </summary>
    private async ValueTask<GrpcStatus> CompareAsync(ServerCall call)
    {
        CompareDataRequest request = call.Parse(CompareDataRequest.Parser);
        var response = new CompareDataResponse { Header = headers.Create(), MayHash = await rights.Root(call) is null };
        if (!response.MayHash)
        {
            Task<IReadOnlyList<MemberHash>> others = member.AskForHashesAsync(request.Revision, call.CancellationToken);
            Task<IReadOnlyList<MemberHash>> own = HashAsync(request.Revision, call);
            MemberHash[] hashes =
                [.. (await Task.WhenAll(own, others)).SelectMany(static some => some).OrderBy(static one => one.MemberId)];
            List<uint> different = [.. hashes.Select(static one => one.Hash).Distinct()];
            response.Members.AddRange(hashes.Select(one => new ComparedMember
            {
                Id = one.MemberId,
                Group = (uint)different.IndexOf(one.Hash) + 1,
                CompactRevision = one.CompactRevision,
                CurrentRevision = one.CurrentRevision,
            }));
        }
        call.WriteMessage(response);
        return GrpcStatus.Ok;
    }

    /// <returns>Empty if the revision is compacted, or in the future.</returns>
    private async Task<IReadOnlyList<MemberHash>> HashAsync(long revision, Call call)
    {
        await ScanThreads.Enter(call);
        return member.Kv.HashKv(revision, out KeyValueHash hash, call.CancellationToken) is null
            ? [new MemberHash(member.MemberId, hash.Hash, hash.CompactRevision, member.Kv.CurrentRevision)]
            : [];
    }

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
