using System.Text.Json;
using Etcd.Doctor.Facts;
using Etcd.Doctor.Reading;
using Etcd.Protocol.Monitoring;

namespace Etcd.Doctor.Security;

/// <summary>The clients' certificates that the members of a managed cluster have seen. The cluster itself stores only their keys.</summary>
public sealed class ClientCertificateReport(IReadOnlyList<MemberReply<MetricsResponse>> replies)
{
    /// <param name="askMetrics">Reads a member's metrics as root.</param>
    public static async Task<ClientCertificateReport> AskAsync(
        ClusterFacts facts, Func<MemberFacts, CancellationToken, Task<MetricsResponse>> askMetrics, CancellationToken cancellationToken) =>
        new(await Task.WhenAll(
            facts.Members.Select(member => MemberCall.AskAsync(member, askMetrics, "does not list its clients", cancellationToken))));

    public void WriteTo(Utf8JsonWriter json)
    {
        // A member that a client has left still remembers the certificate from before the last renewal.
        IEnumerable<MetricSample> newest = replies.Where(static reply => reply.Response is not null)
            .SelectMany(static reply => MetricSamples.Parse(reply.Response!.Text.Span).All("etcd_pki_client_certificate_info"))
            .OrderBy(static seen => seen.Label("address").Length == 0)
            .ThenByDescending(static seen => seen.Label("not_after"), StringComparer.Ordinal)
            .DistinctBy(static seen => (seen.Label("name"), seen.Label("key")));
        json.WriteObjects("certificates", newest, seen =>
        {
            foreach (string label in (string[])["name", "key", "address", "not_after"])
                json.WriteString(label, seen.Label(label));
        });
        json.WriteObjects("gaps", replies.Where(static reply => reply.Response is null), reply =>
        {
            json.WriteString("member", reply.Member.Title);
            json.WriteString("reason", reply.Obstacle);
        });
    }
}
