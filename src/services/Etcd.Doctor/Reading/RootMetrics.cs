using System.Text.Json;
using Etcd.Doctor.Facts;
using Etcd.Foundation;
using Etcd.Protocol.Monitoring;

namespace Etcd.Doctor.Reading;

/// <summary>The metrics that the members show only to root and to monitors, and the console's reports from them.</summary>
public sealed class RootMetrics(IReadOnlyList<MemberReply<MetricsResponse>> replies)
{
    /// <param name="askMetrics">Reads a member's metrics as such a user.</param>
    public static async Task<RootMetrics> AskAsync(
        ClusterFacts facts, Func<MemberFacts, CancellationToken, Task<MetricsResponse>> askMetrics, CancellationToken cancellationToken) =>
        new(await Task.WhenAll(
            facts.Members.Select(member => MemberCall.AskAsync(member, askMetrics, "does not list its clients", cancellationToken))));

    /// <summary>Writes the cause and the fix of each problem that a member's health checks have found.</summary>
    public void WriteProblems(Utf8JsonWriter json) => json.WriteObjects(
        "problems",
        ParseAll().SelectMany(ReportedProblem.In).Select(static reported => reported.Problem)
            .DistinctBy(static problem => (problem.Summary, problem.Cause)),
        problem =>
        {
            json.WriteString("summary", problem.Summary);
            json.WriteString("cause", problem.Cause);
            json.WriteString("fix", problem.Fix);
        });

    /// <summary>Writes the clients' certificates that the members have seen. A managed cluster itself stores only their keys.</summary>
    public void WriteClients(Utf8JsonWriter json)
    {
        // A member that a client has left still remembers the certificate from before the last renewal.
        IEnumerable<MetricSample> newest = ParseAll().SelectMany(static metrics => metrics.All("etcd_pki_client_certificate_info"))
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

    private IEnumerable<MetricSamples> ParseAll() =>
        replies.Where(static reply => reply.Response is not null).Select(static reply => MetricSamples.Parse(reply.Response!.Text.Span));
}
