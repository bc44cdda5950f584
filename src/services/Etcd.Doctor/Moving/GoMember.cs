using Etcd.Doctor.Facts;
using Etcd.Foundation;

namespace Etcd.Doctor.Moving;

/// <summary>What the metrics and the command line of a member that runs Go's etcd say about its move.</summary>
internal sealed class GoMember(InspectedMember seen)
{
    public InspectedMember Seen => seen;

    public MemberFacts Facts => seen.Member;

    /// <summary>0.0 if it is unknown, so that the member is judged like an old one.</summary>
    public Version Release => Parse(Facts.Version);

    public Version GoRelease => Parse(Facts.Metrics.Label("etcd_server_go_version", "server_go_version"));

    /// <summary>Whether its release serves the member list, leases and compaction to callers without a login.</summary>
    public bool SkipsLoginChecks => Release is { Minor: < 4 } or { Minor: 4, Build: < 42 } or { Minor: 5, Build: < 28 }
        or { Minor: 6, Build: < 9 };

    public bool UsesTls => Facts.ClientUrls.Concat(Facts.PeerUrls).Any(static url => url.StartsWith("https:", StringComparison.Ordinal));

    /// <summary>Whether it serves clients with a generated certificate. That shows wherever <c>--auto-tls</c> is set.</summary>
    public bool UsesAutoTls => Facts.Certificate?.IsGenerated ?? (seen.HasSwitch("auto-tls") && !HasFlag("cert-file"));

    /// <summary>Whether its command line names a CA for clients. A config file overrides all flags.</summary>
    public bool ShowsClientCa => HasFlag("trusted-ca-file") && !HasFlag("config-file");

    /// <summary>The memory that this server needs for the same keys and watches, by the upper figures of docs/deploy/sizing.md.</summary>
    public double NeededMemoryBytes
    {
        get
        {
            const double KeyBytes = 120, RevisionBytes = 24, ChecksumShare = 1.0 / 128, WatchBytes = 400, ConnectionBytes = 46 << 10;
            double state = (Facts.KeyCount * KeyBytes) + (Math.Max(Facts.Revision - Facts.CompactedRevision, 0) * RevisionBytes)
                + (Facts.DatabaseBytes * ChecksumShare);
            double clients = (Facts.Metrics.Sum("etcd_debugging_mvcc_watcher_total") * WatchBytes)
                + (Facts.Metrics.Sum("process_open_fds") * ConnectionBytes);
            return (4 * state) + (6 * clients);
        }
    }

    /// <summary>Whether it has served a gRPC method since its start.</summary>
    public bool HasServed(string method) => Facts.Metrics.All("grpc_server_handled_total")
        .Any(sample => sample.Value > 0 && sample.Label("grpc_method") == method && sample.Label("grpc_code") == "OK");

    /// <summary>Whether its command line has a flag, with any value.</summary>
    public bool HasFlag(string name) => seen.CommandLine.Any(word => word.StartsWith('-') && word.TrimStart('-').Split('=')[0] == name);

    /// <summary>The advice to change a setting, in a form that Go's etcd ignores. Beside a config file, variables do not count.</summary>
    public string Set(string flag, string value) => HasFlag("config-file")
        ? $"put \"{flag}: {value}\" into the config file"
        : $"set {SettingsValue.VariableOf(flag)}={value}";

    private static Version Parse(string text) => ReportedVersion.Parse(text) ?? new Version(0, 0);
}
