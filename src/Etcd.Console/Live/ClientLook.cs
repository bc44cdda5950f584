using System.Buffers;
using Etcd.Api.Pipeline;
using Etcd.Doctor.Security;
using Etcd.Foundation.Metrics;
using Etcd.Protocol.Monitoring;
using Etcd.Server;
using Google.Protobuf;

namespace Etcd.Console.Live;

/// <summary>The clients' certificates, collected from all members for one request.</summary>
internal sealed class ClientLook(IMember member, MetricRegistry adminMetrics, ClusterAsker asker)
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(3);

    public async Task HandleAsync(HttpCall call)
    {
        var others = new MemberCalls(call, asker.Tls, s_limit);
        ClientCertificateReport report = await ClientCertificateReport.AskAsync(
            await asker.FindMembersAsync(call.CancellationToken),
            (one, token) => one.Id == member.MemberId
                ? Task.FromResult(ReadOwn())
                : others.AskAsync(one, maintenance => maintenance.MetricsAsync(one.Endpoint, new MetricsRequest(), token)),
            call.CancellationToken);
        await JsonAnswer.SendAsync(call.Context, report.WriteTo);
    }

    private MetricsResponse ReadOwn()
    {
        var text = new ArrayBufferWriter<byte>();
        adminMetrics.WriteText(text);
        return new MetricsResponse { Text = ByteString.CopyFrom(text.WrittenSpan) };
    }
}
