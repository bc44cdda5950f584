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
        Duration("certificate-lifetime", FlagSections.Security, "2160h",
            "How long the certificates that this member issues with --ca-dir are valid.",
            static (o, v) => o.CertificateLifetime = v) with { Since = Setting.OnlyHere },
    ];

    /// <returns>Why the server must not start, or null.</returns>
    public static string? Check(ServerOptions options, List<Notice> notices)
    {
        if (options.CaDir.Length == 0)
        {
            if (options.Explicit.Contains("certificate-lifetime"))
                notices.Add(Notice.Warn("--certificate-lifetime has no effect without --ca-dir: this member issues no certificates"));
            return null;
        }
        if (CheckLifetime(options) is { } unfit)
            return unfit;
        if (!options.ClientTls.ReloadsTrustedCa)
            return "--ca-dir needs --trusted-ca-reload: without it a rotation of the CAs would cut this member off";
        return CheckFiles(options.ClientTls) ?? CheckFiles(options.PeerTls)
            ?? (Path.GetFullPath(options.ClientTls.TrustedCaFile) == Path.GetFullPath(options.PeerTls.TrustedCaFile)
                || Path.GetFullPath(options.ClientTls.CertFile) == Path.GetFullPath(options.PeerTls.CertFile)
                ? "--ca-dir needs separate files for clients and peers: their certificates come from different CAs"
                : null);
    }

    public static string? CheckLifetime(ServerOptions options) =>
        options.CertificateLifetime < s_shortestLifetime || options.CertificateLifetime > s_longestLifetime
            ? "--certificate-lifetime must be between 1m and 87600h"
            : null;

    private static string? CheckFiles(TransportSecurity side) =>
        side.CertFile.Length == 0 || side.KeyFile.Length == 0 || side.TrustedCaFile.Length == 0
            ? $"--ca-dir needs {side.Settings.Flag("cert-file")}, {side.Settings.Flag("key-file")} and "
                + $"{side.Settings.Flag("trusted-ca-file")}: they name the files that the member keeps up to date"
        : side.ClientCertFile.Length > 0 ? $"--ca-dir does not renew {side.Settings.Flag("client-cert-file")}: remove one of the two"
        : null;
}
