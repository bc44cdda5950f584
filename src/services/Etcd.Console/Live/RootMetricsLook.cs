using System.Buffers;
using Etcd.Api.Pipeline;
using Etcd.Doctor.Reading;
using Etcd.Foundation.Metrics;
using Etcd.Protocol.Monitoring;
using Etcd.Server;
using Google.Protobuf;

namespace Etcd.Console.Live;

/// <summary>The metrics that only root and monitors may see, collected from all members for one request.</summary>
internal sealed class RootMetricsLook(IMember member, MetricRegistry adminMetrics, ClusterAsker asker)
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(3);

    public async Task SendClientsAsync(HttpCall call) => await JsonAnswer.SendAsync(call.Context, (await AskAsync(call)).WriteClients);

    public async Task SendProblemsAsync(HttpCall call) => await JsonAnswer.SendAsync(call.Context, (await AskAsync(call)).WriteProblems);

    private async Task<RootMetrics> AskAsync(HttpCall call)
    {
        var others = new MemberCalls(call, asker.Tls, s_limit);
        return await RootMetrics.AskAsync(
            await asker.FindMembersAsync(call.CancellationToken),
            (one, token) => one.Id == member.MemberId
                ? Task.FromResult(ReadOwn())
                : others.AskAsync(one, maintenance => maintenance.MetricsAsync(one.Endpoint, new MetricsRequest(), token)),
            call.CancellationToken);
    }

    private MetricsResponse ReadOwn()
    {
        var text = new ArrayBufferWriter<byte>();
        adminMetrics.WriteText(text);
        return new MetricsResponse { Text = ByteString.CopyFrom(text.WrittenSpan) };
    }
}
