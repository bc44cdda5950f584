using System.Globalization;
using Etcd.Foundation.Platform;
using Etcd.Hosting.Configuration.FlagTables;
using Etcd.Hosting.Listening;

namespace Etcd.Hosting.Configuration;

/// <summary>Rules between settings, with etcd's texts, and defaults that depend on other settings.</summary>
internal static class OptionRules
{
    private static readonly TimeSpan s_longestElection = TimeSpan.FromMilliseconds(50_000);

    /// <summary>Returns why the server must not start, or null. Fills in the defaults that follow from others.</summary>
    /// <param name="findHost">Of <see cref="DefaultHost"/>.</param>
    public static string? Check(ServerOptions options, List<Notice> notices, Func<string?>? findHost = null)
    {
        string? refused = CheckTwins(options) ?? CheckBootstrap(options);
        if (refused is not null)
            return refused;
        DefaultHost.Advertise(options, notices, findHost ?? DefaultHost.Find);
        FillDefaults(options);
        WarnOfLostPorts(options, notices);
        if (options.ClientTls is { AutoTls: true, Settings.CertFile.Length: 0, Settings.TrustedCaFile.Length: > 0 })
        {
            notices.Add(Notice.Warn(
                "clients need a certificate from --trusted-ca-file, which Go's etcd ignores beside --auto-tls; "
                + "remove it if they have none"));
        }
        return CheckSystem(options)
            ?? CheckTimes(options)
            ?? options.ListenPeerUrls.Concat(options.ListenClientUrls).Concat(options.ListenClientHttpUrls).Concat(options.ListenMetricsUrls)
                .Select(CheckBinding).FirstOrDefault(static r => r is not null)
            ?? CheckAdvertised(options)
            ?? EncryptionFlags.Check(options)
            ?? CheckCompaction(options, notices)
            ?? AutopilotFlags.Check(options)
            ?? ArchiveFlags.Check(options, notices)
            ?? CertificateFlags.Check(options, notices)
            ?? PodFlags.Check(options)
            ?? AuditFlags.Check(options, notices)
            ?? CheckRotation(options);
    }

    /// <summary>etcd's frame around what is wrong with a setting.</summary>
    public static string Refusal(string problem) => $"error verifying flags, {problem}. See 'etcd --help'.";

    private static void FillDefaults(ServerOptions options)
    {
        if (options.Member.DataDirectory.Length == 0)
            options.Member.DataDirectory = options.Member.Name + ".etcd";
        // A member that is still to discover the others does not know them yet.
        if (options.Member.InitialCluster.Length == 0 && options.Discovery.Ways == 0)
            options.Member.InitialCluster =
                string.Join(',', options.InitialAdvertisePeerUrls.Select(url => $"{options.Member.Name}={EndpointUrls.Print(url)}"));
        options.Member.IsV2Explicit = options.Explicit.Contains("enable-v2");
        if (options.V2Deprecation != "not-yet" && !options.Member.IsV2Explicit)
            options.Api.EnableV2 = false;
    }

    /// <summary>Compat: etcd 3.6 refuses a setting under its old and its new name at once, since one of them would be ignored.</summary>
    private static string? CheckTwins(ServerOptions options) =>
        FlagTable.AllWithOldNames.FirstOrDefault(flag => flag.Twin is { } twin && options.Explicit.Contains(flag.Name) && options.Explicit.Contains(twin)) is { } old
            ? Refusal($"both --{old.Name} and --{old.Twin} flags are set. Use only --{old.Twin}")
            : null;

    private static string? CheckBootstrap(ServerOptions options)
    {
        DiscoverySettings discovery = options.Discovery;
        if (discovery.Ways + (options.Member.InitialCluster.Length > 0 ? 1 : 0) > 1)
            return Refusal("multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\", \"discovery\" or \"discovery-srv\"");
        return (discovery.Token.Length > 0) == (discovery.Endpoints.Count > 0) ? null : Refusal("both --discovery-token and --discovery-endpoints must be set");
    }

    private static string? CheckSystem(ServerOptions options)
    {
        if (!Os.IsUnix && options.Given.ContainsKey("auto-defrag") && options.Member.Backend.ShrinksAutomatically)
            return "--auto-defrag does not work on Windows, where a file in use cannot shrink; remove it, and run `etcdctl defrag`";
        string? flag = Os.IsLinux ? null
            : options.SocketReusePort ? "--socket-reuse-port"
            : options.MemoryLock ? "--memory-mlock"
            : options.SealsKeys == true ? "--seal-keys"
            : options.Pod.IsOn ? "--statefulset"
            : null;
        return flag is null ? null : $"{flag} works only on Linux; remove it";
    }

    private static string? CheckTimes(ServerOptions options)
    {
        double heartbeat = options.Member.HeartbeatInterval.TotalMilliseconds, election = options.ElectionTimeout.TotalMilliseconds;
        if (heartbeat <= 0)
            return $"--heartbeat-interval must be >0 (set to {heartbeat}ms)";
        if (election <= 0)
            return $"--election-timeout must be >0 (set to {election}ms)";
        if (5 * heartbeat > election)
            return Refusal($"--election-timeout[{election}ms] should be at least as 5 times as --heartbeat-interval[{heartbeat}ms]");
        return options.ElectionTimeout > s_longestElection
            ? Refusal($"--election-timeout[{election}ms] is too long, and should be set less than 50000ms")
            : null;
    }

    /// <summary>A listener binds to an address, so its host must be one (or localhost).</summary>
    private static string? CheckBinding(Uri url)
    {
        if (ListenAddress.IsUnix(url) || ListenAddress.AddressOf(url) is not null)
            return null;
        return Refusal($"expected IP in URL for binding ({EndpointUrls.Print(url)})");
    }

    /// <summary>A proxy advertises nothing, and a server that may become a proxy need not. A config file has its default for this, as in Go.</summary>
    private static string? CheckAdvertised(ServerOptions options)
    {
        bool mayBeProxy = options.Proxy.IsOn || (options.Discovery.Url.Length > 0 && options.Discovery.Fallback == "proxy");
        bool isMissing = options.Explicit.Contains("listen-client-urls") && !options.Explicit.Contains("advertise-client-urls");
        return isMissing && !mayBeProxy && options.ConfigFile.Length == 0
            ? Refusal("--advertise-client-urls is required when --listen-client-urls is set explicitly")
            : null;
    }

    private static string? CheckCompaction(ServerOptions options, List<Notice> notices)
    {
        bool isValid = AutoCompaction.TryParse(options.AutoCompactionMode, options.AutoCompactionRetention, out AutoCompaction compaction);
        if (isValid && compaction.Revisions > 0 && !long.TryParse(options.AutoCompactionRetention, CultureInfo.InvariantCulture, out _))
            notices.Add(Notice.Warn($"--auto-compaction-retention={options.AutoCompactionRetention} is a duration, and --auto-compaction-mode=revision counts revisions: it keeps {compaction.Revisions} of them; write a number, or choose the mode periodic"));
        return isValid
            ? null
            : Refusal($"error parsing CompactionRetention: {options.AutoCompactionRetention}: a number of hours, or a duration such as 30m (mode periodic); a number of revisions (mode revision)");
    }

    private static string? CheckRotation(ServerOptions options)
    {
        if (!options.EnableLogRotation)
            return null;
        if (options.LogOutputs is not [var output] || !LogSetup.IsFile(output))
            return Refusal("--log-outputs requires a single file path when --log-rotate-config-json is defined");
        return LogRotation.Parse(options.LogRotationConfigJson, out string problem) is null
            ? Refusal($"improperly formatted log rotation config: {problem}")
            : null;
    }

    /// <summary>A digit lost in one of the two URLs leaves a server that runs and that no client finds.</summary>
    private static void WarnOfLostPorts(ServerOptions options, List<Notice> notices)
    {
        int[] listening = [.. options.ListenClientUrls.Concat(options.ListenClientHttpUrls).Where(IsNetwork).Select(static url => url.Port)];
        int[] advertised = [.. options.AdvertiseClientUrls.Where(IsNetwork).Select(static url => url.Port)];
        if (listening.Length == 0 || advertised.Length == 0 || options.Proxy.IsOn || listening.Contains(0) || listening.Intersect(advertised).Any())
            return;
        notices.Add(Notice.Warn(string.Create(
            CultureInfo.InvariantCulture,
            $"--advertise-client-urls sends clients to port {advertised[0]}, but the server listens on port {listening[0]} (--listen-client-urls); this is right only if something forwards the connections")));

        static bool IsNetwork(Uri url) => url.Scheme is "http" or "https";
    }
}
