using System.Globalization;
using Etcd.Foundation.Metrics;
using Etcd.Server;

namespace Etcd.Api.Health;

/// <summary>Metrics that say why a member does not serve, or is slow. Doctor reads them.</summary>
internal static class ConditionMetrics
{
    // A container sees its own group at the root of the hierarchy; on a host, that is the whole machine.
    private static readonly string[] s_pressureFiles = ["/sys/fs/cgroup/cpu.pressure", "/proc/pressure/cpu"];

    public static void Sample(MetricRegistry registry, IMember member)
    {
        registry.AddSampledGauge(
            "etcd_server_readiness", "0: starting; 1: has data; 2: serves serializable reads; 3: serves every call.", () => (int)member.Readiness);
        registry.AddSampledGauge(
            "etcd_server_differs_from_peers", "Whether this member serves nothing because its data differs from another's: 1 or 0.",
            () => member.DiffersFromPeers ? 1 : 0);
        registry.AddSampledGauge(
            "etcd_disk_database_damaged", "Whether the database has damage that is not repaired: 1 or 0.",
            () => member.Damage.IsDamaged ? 1 : 0);
        registry.AddSampledGauge(
            "etcd_disk_damaged_records", "Damaged records that a lone member does not serve.", () => member.Damage.QuarantinedRecords);
        registry.AddSampledGauge(
            "etcd_disk_recent_repairs", "Repairs of the database until an hour after the last, plus 1 while member/damaged.db exists.",
            () => member.Damage.RecentRepairs);
        registry.AddSampledGauge(
            "etcd_disk_scrub_passes", "How often the scrubber has verified the whole database since the start.",
            () => member.Damage.ScrubPasses);
        registry.AddSampledGauge(
            "etcd_disk_stall_seconds", "For how long the log's disk or the state machine has been busy with one batch.", () => member.Stall.TotalSeconds);
        registry.AddSampledGauge(
            "etcd_disk_saved_index", "The last committed entry that is in this member's log on disk.", () => member.SavedIndex);
        registry.AddSampledGauge(
            "etcd_disk_last_save_seconds", "How long the last entry has waited for the log's disk; 0 after a minute without one.",
            () => member.LastSaveTime.TotalSeconds);
        registry.AddSampledGauge(
            "etcd_server_cpu_pressure_ratio", "Share of the last minute in which tasks of this machine or container waited for a CPU; 0 if unknown.",
            ReadCpuPressure);
    }

    /// <param name="text">Of a pressure file of Linux: <c>some avg10=1.50 avg60=0.75 …</c>, in percent.</param>
    internal static double? ParsePressure(string text) =>
        text.Split([' ', '\n']) is ["some", _, var minute, ..] && minute.Split('=') is ["avg60", var number]
            && double.TryParse(number, NumberStyles.Float, CultureInfo.InvariantCulture, out double percent)
            ? percent / 100
            : null;

    private static double ReadCpuPressure() => s_pressureFiles.Where(File.Exists).Select(TryRead).FirstOrDefault(static share => share is not null) ?? 0;

    private static double? TryRead(string path)
    {
        try
        {
            return ParsePressure(File.ReadAllText(path));
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return null; // The kernel has the file and pressure accounting is off.
        }
    }
}
