using Etcd.Pki.Cluster;
using static Etcd.Hosting.Configuration.FlagTables.FlagValues;

namespace Etcd.Hosting.Configuration.FlagTables;

/// <summary>A member that manages certificates: its own, and those of clients.</summary>
internal static class CertificateFlags
{
    private static readonly TimeSpan s_shortestLifetime = TimeSpan.FromMinutes(1), s_longestLifetime = TimeSpan.FromHours(87600);

    public static IReadOnlyList<Setting> All { get; } =
    [
        Text("ca-dir", FlagSections.Security, "",
            "Folder with the cluster's CAs and their keys. The member then renews its certificates and issues those of clients.",
            static (o, v) => o.CaDir = v) with { Since = Setting.OnlyHere },
        Text("managed-dir", FlagSections.Security, "",
            "Folder that `etcd adopt` has made. It sets --ca-dir, and its certificates, keys and CA files replace those of the TLS flags.",
            static (o, v) => o.ManagedDir = v) with { Since = Setting.OnlyHere },
        List("other-names", FlagSections.Security, "",
            "With --ca-dir: further addresses and host names for the member's certificates, such as that of a load balancer.",
            static (o, v) => o.OtherNames = [.. v.Select(static host => host.Trim('[', ']'))]) with { Since = Setting.OnlyHere },
        Duration("certificate-lifetime", FlagSections.Security, "2160h",
            "How long the certificates that this member issues with --ca-dir are valid.",
            static (o, v) => o.CertificateLifetime = v) with { Since = Setting.OnlyHere },
    ];

    /// <returns>Why the server must not start, or null.</returns>
    public static string? Check(ServerOptions options, List<Notice> notices)
    {
        if (options.ManagedDir.Length > 0)
        {
            if (options.Given.GetValueOrDefault("ca-dir", "").Length > 0)
                return "--managed-dir and --ca-dir cannot both be set: remove one of the two";
            UseManagedFiles(options);
            notices.Add(Notice.Info($"--managed-dir: the files in {options.ManagedDir} replace those that the TLS flags name"));
        }
        if (options.CaDir.Length == 0)
        {
            foreach (Setting idle in All.Where(flag => flag.Kind != SettingKind.Text && options.Explicit.Contains(flag.Name)))
                notices.Add(Notice.Warn($"--{idle.Name} has no effect without --ca-dir: this member issues no certificates"));
            return null;
        }
        if (CheckLifetime(options) is { } unfit)
            return unfit;
        if (options.OtherNames.FirstOrDefault(static host => !IsHost(host)) is { } wrong)
            return $"--other-names: \"{wrong}\" is not an IP address or a host name; write it without a scheme or a port";
        if (options.KeyPasswordFile.Length > 0)
            return "--key-password-file does not protect a managed member, which makes its own keys: remove it, and use --seal-keys";
        if (!options.ClientTls.Settings.ReloadsTrustedCa)
            return "--ca-dir needs --trusted-ca-reload: without it a rotation of the CAs would cut this member off";
        return CheckFiles(options.ClientTls) ?? CheckFiles(options.PeerTls)
            ?? (Path.GetFullPath(options.ClientTls.Settings.TrustedCaFile) == Path.GetFullPath(options.PeerTls.Settings.TrustedCaFile)
                || Path.GetFullPath(options.ClientTls.Settings.CertFile) == Path.GetFullPath(options.PeerTls.Settings.CertFile)
                ? "--ca-dir needs separate files for clients and peers: their certificates come from different CAs"
                : null);
    }

    public static string? CheckLifetime(ServerOptions options) =>
        options.CertificateLifetime < s_shortestLifetime || options.CertificateLifetime > s_longestLifetime
            ? "--certificate-lifetime must be between 1m and 87600h"
            : null;

    public static bool IsHost(string host) => Uri.CheckHostName(host) == UriHostNameType.IPv6
        || host.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.' or '*');

    private static void UseManagedFiles(ServerOptions options)
    {
        var layout = new ClusterLayout(options.ManagedDir);
        (TransportSecurity client, TransportSecurity peer) = (options.ClientTls, options.PeerTls);
        options.CaDir = layout.AuthorityFolder;
        (client.Settings.CertFile, client.Settings.KeyFile) = (layout.Server("").Certificate, layout.Server("").Key);
        (peer.Settings.CertFile, peer.Settings.KeyFile) = (layout.Peer("").Certificate, layout.Peer("").Key);
        (client.Settings.TrustedCaFile, peer.Settings.TrustedCaFile) = (layout.MemberTrustFile(""), layout.PeerTrustFile(""));
        // A member that joins, or has lost its data, would stay a learner.
        options.Member.Autopilot.PromotesLearners |= !options.Explicit.Contains("auto-promote-learners");
    }

    private static string? CheckFiles(TransportSecurity side) =>
        side.Settings.CertFile.Length == 0 || side.Settings.KeyFile.Length == 0 || side.Settings.TrustedCaFile.Length == 0
            ? $"--ca-dir needs {side.Settings.Flag("cert-file")}, {side.Settings.Flag("key-file")} and "
                + $"{side.Settings.Flag("trusted-ca-file")}: they name the files that the member keeps up to date"
        : side.Settings.ClientCertFile.Length > 0
            ? $"--ca-dir does not renew {side.Settings.Flag("client-cert-file")}: remove one of the two"
        : null;
}
