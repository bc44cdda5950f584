using System.Globalization;
using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Foundation.Metrics;
using Etcd.Server;

namespace Etcd.Api.Archiving;

/// <summary>The metrics and health checks of a member that archives (docs/formats/api.md#archive).</summary>
internal static class ArchiveMetrics
{
    public static void Register(MetricRegistry registry, IMember member, TimeProvider clock)
    {
        if (member.Archive is not { Url: var url })
            return;
        ArchiveHealth.Declare(member, clock);
        // Anybody may read metrics, and only root is told where the archive is.
        string hash = Claim.HashOf(url);
        registry.AddSampledInfo(
            "etcd_archive_info", "A hash of --archive-url, and the timeline that the member continues.", ["url_hash", "timeline"],
            () => [[hash, member.Archive!.Timeline.ToString(CultureInfo.InvariantCulture)]]);
        registry.AddSampledInfo(
            "etcd_archive_timeline_info", "The id of the timeline that the member continues; empty until it has found one.", ["id"],
            () => [[member.Archive!.TimelineId]]);
        Gauge("lag_seconds", "For how long the member has known of a write that cannot be restored.", static now => now.Lag.TotalSeconds);
        Gauge("retention_seconds", "The member's --archive-retention; 0 keeps everything.", static now => now.Retention.TotalSeconds);
        Time("newest_recoverable", "The newest moment that can be restored",
            static now => now.Spans is [.., var last] ? last.To.Time : null);
        Time("oldest_recoverable", "The oldest moment that can be restored",
            static now => now.Spans is [var first, ..] ? first.From.Time : null);
        Gauge("gaps", "Gaps between the oldest and the newest recoverable moment.",
            static now => now.Spans.Count(static span => span.FollowsGap));
        Time("last_base", "The moment of the last base", static now => now.LastBaseTime);
        Time("last_passed_proof", "The moment of the last proof that passed", static now => now.LastProof?.LastPassed);
        Gauge("last_proof_failed", "1 if the last proof failed, 0 otherwise.", static now => ArchiveHealth.HasProofFailed(now) ? 1 : 0);
        Gauge(
            "proof_overdue", "1 if no proof has passed for two intervals and an hour, 0 otherwise.",
            now => ArchiveHealth.IsProofOverdue(now, clock.GetUtcNow()) ? 1 : 0);
        Gauge(
            "keeps_cas", "1 if the member, as the writer, has stored the cluster's CAs in the archive, 0 otherwise.",
            static now => now.Setup == KeptSetup.SettingsAndCas ? 1 : 0);
        Gauge("failing_jobs", "The member's archive jobs whose last attempt failed.", static now => now.Problems.Count);
        registry.AddSampledCounter(
            "etcd_archive_written_bytes_total", "Bytes that the member has stored in the archive.", () => member.Archive!.WrittenBytes);
        registry.AddSampledCounter(
            "etcd_archive_failures_total", "Failed attempts of the member's archive jobs.", () => member.Archive!.Failures);

        void Gauge(string name, string help, Func<ArchiveStatus, double> figure) =>
            registry.AddSampledGauge($"etcd_archive_{name}", help, () => figure(member.Archive!));

        void Time(string name, string help, Func<ArchiveStatus, DateTimeOffset?> time) => Gauge(
            $"{name}_timestamp_seconds", $"{help}, in Unix seconds; 0 if there is none.",
            now => (time(now)?.ToUnixTimeMilliseconds() ?? 0) / 1000.0);
    }
}
