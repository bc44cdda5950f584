using Etcd.Encryption;
using Etcd.Foundation.Metrics;
using Etcd.Server;

namespace Etcd.Api.Encrypting;

/// <summary>The metrics of a member that encrypts (docs/formats/api.md#encryption).</summary>
internal static class EncryptionMetrics
{
    public static void Register(MetricRegistry registry, IMember member)
    {
        if (member.Encryption is null)
            return;
        Gauge("plain_files", "Files of the member that may still hold readable data.", static now => now.PlainFiles.Count);
        Gauge("old_key_files", "Files of the member that still need an earlier data key.", static now => now.OldKeyFiles.Count);
        Gauge("failing", "1 if the key's source fails or the rewrite cannot go on, else 0.", static now => now.Problem is null ? 0 : 1);
        Gauge(
            "data_key_created_timestamp_seconds", "When the current data key was made, in Unix seconds.",
            static now => now.Key.Created.ToUnixTimeSeconds());

        void Gauge(string name, string help, Func<EncryptionStatus, double> figure) =>
            registry.AddSampledGauge($"etcd_encryption_{name}", help, () => figure(member.Encryption!));
    }
}
