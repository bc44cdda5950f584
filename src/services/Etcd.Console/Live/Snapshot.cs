using System.Globalization;
using System.Text.Json;
using Etcd.Doctor;
using Etcd.Doctor.Facts;
using Etcd.Foundation;

namespace Etcd.Console.Live;

/// <summary>What the page gets once a second: <c>web/console/src/cluster.ts</c> reads it.</summary>
internal static class Snapshot
{
    public static byte[] Write(
        ClusterAsker asker, string name, ClusterFacts facts, Diagnosis diagnosis, ClusterRates rates,
        IEnumerable<HistoryPoint> history) => JsonAnswer.Event(json =>
    {
        json.WriteNumber("at", facts.AskedAt.ToUnixTimeMilliseconds());
        json.WriteString("cluster", Hex(asker.ClusterId));
        json.WriteString("name", name);
        json.WriteString("asked", Hex(asker.MemberId));
        json.WritePropertyName("diagnosis");
        diagnosis.WriteTo(json);
        Safeguard[] safeguards = [Safeguards.Authentication(facts, asker.IsAuthEnabled), .. Safeguards.Of(facts, diagnosis.Findings)];
        json.WriteObjects("safeguards", safeguards, safeguard =>
        {
            json.WriteString("name", safeguard.Name);
            json.WriteString("state", safeguard.State.ToString().ToLowerInvariant());
            json.WriteString("seen", safeguard.Seen);
        });
        ulong leader = facts.Leader?.Id ?? 0;
        json.WriteObjects("members", facts.Members, member => WriteMember(json, member, leader, facts.EntriesBehind(member), rates));
        // Times and columns: a fifth of the bytes that an object per second would need.
        json.WriteStartArray("history");
        foreach (HistoryPoint point in history)
        {
            json.WriteStartArray();
            json.WriteNumberValue(point.At.ToUnixTimeSeconds());
            json.WriteNumberValue(Math.Round(point.Requests, 1));
            WriteMilliseconds(json, point.Latency);
            WriteMilliseconds(json, point.Sync);
            json.WriteEndArray();
        }
        json.WriteEndArray();
    });

    private static double StateFigure(MemberFacts member, string metric) =>
        member.Metrics.All(metric).Where(static sample => sample.Label("use") == "state").Sum(static sample => sample.Value);

    private static void WriteMember(Utf8JsonWriter json, MemberFacts member, ulong leader, ulong behind, ClusterRates rates)
    {
        json.WriteString("id", Hex(member.Id));
        json.WriteString("name", member.Name);
        json.WriteString("url", member.Endpoint);
        json.WriteString("role", !member.HasStarted ? "new" : !member.Answers ? "down" : member.Id == leader ? "leader" : member.IsLearner ? "learner" : "follower");
        json.WriteBoolean("votes", !member.IsLearner);
        if (member.Problem is { } problem)
            json.WriteString("problem", problem);
        json.WriteString("version", member.Version);
        json.WriteNumber("term", member.Term);
        json.WriteNumber("committed", member.CommittedIndex);
        json.WriteNumber("applied", member.AppliedIndex);
        json.WriteNumber("lag", behind);
        json.WriteNumber("database", member.DatabaseBytes);
        json.WriteNumber("inUse", member.DatabaseInUseBytes);
        json.WriteNumber("quota", member.QuotaBytes);
        json.WriteNumber("requests", Math.Round(rates.RequestsOf(member.Id), 1));
        json.WritePropertyName("sync");
        WriteMilliseconds(json, member.Answers ? member.SlowestSyncs ?? (member with { Earlier = null }).SlowestSyncs : null);
        json.WriteNumber("watchers", member.Metrics.Sum("etcd_debugging_mvcc_watcher_total"));
        json.WriteNumber("lagging", member.Metrics.Sum("etcd_debugging_mvcc_slow_watcher_total"));
        if (StateFigure(member, "etcd_server_memory_limit_bytes") is > 0 and var limit)
        {
            json.WriteStartObject("memory");
            json.WriteNumber("stateBytes", StateFigure(member, "etcd_server_memory_bytes"));
            json.WriteNumber("stateLimitBytes", limit);
            json.WriteEndObject();
        }
        json.WriteObjects("certificates", member.Certificates, certificate =>
        {
            json.WriteString("use", certificate.Use);
            json.WriteString("subject", certificate.Subject);
            json.WriteNumber("until", certificate.NotAfter.ToUnixTimeMilliseconds());
        });
        json.WriteNumber("keys", member.Metrics.Sum("etcd_debugging_mvcc_keys_total"));
    }

    private static void WriteMilliseconds(Utf8JsonWriter json, double? seconds)
    {
        if (seconds is { } known && double.IsFinite(known * 1000))
            json.WriteNumberValue(Math.Round(known * 1000, 2));
        else
            json.WriteNullValue();
    }

    private static string Hex(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);
}
