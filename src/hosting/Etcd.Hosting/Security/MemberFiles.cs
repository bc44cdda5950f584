using Etcd.Audit.Writing;
using Etcd.Enrollment.Authority;
using Etcd.Foundation.Platform;
using Etcd.Hosting.Configuration;
using Etcd.Pki.Cluster;
using Etcd.Protocol.Security;
using Etcd.Tls;
using Kind = Etcd.Protocol.Security.FileFacts.Types.Kind;

namespace Etcd.Hosting.Security;

/// <summary>The modes and owners of the files that a member's settings name. No file is opened.</summary>
internal static class MemberFiles
{
    private static readonly EnumerationOptions s_everything =
        new() { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.None, MaxRecursionDepth = 4 };

    public static IEnumerable<FileFacts> Describe(ServerOptions options, TlsSettings[] sides)
    {
        FileFacts[] pki =
        [
            .. Of(Kind.Certificate,
                sides.SelectMany(static tls => new[] { tls.CertFile, tls.ClientCertFile, tls.TrustedCaFile, tls.CrlFile })),
            .. Of(Kind.Key, sides.SelectMany(static tls => new[] { tls.KeyFile, tls.ClientKeyFile }).Concat(ManagedKeys(options))),
        ];
        return
        [
            .. Of(Kind.DataDirectory, [options.Member.DataDirectory, options.Member.WalDirectory]),
            .. Of(Kind.DataFile, FilesIn(options.Member.MemberDirectory).Concat(FilesIn(options.Member.WalDirectory)))
                .DistinctBy(static file => (file.Mode, file.Owner, file.Group)),
            .. pki,
            .. Of(Kind.PkiDirectory, pki.Select(static file => Path.GetDirectoryName(file.Path)!)),
            .. Of(Kind.Key, OtherSecrets(options)),
        ];
    }

    public static IEnumerable<string> PathsIn(string list, string prefix) => list.Split(',', StringSplitOptions.TrimEntries)
        .Where(part => part.StartsWith(prefix, StringComparison.Ordinal)).Select(part => part[prefix.Length..]);

    /// <summary>The files of <c>--auth-token</c>.</summary>
    public static IEnumerable<string> TokenKeys(ServerOptions options) =>
        PathsIn(options.Member.AuthToken, "priv-key=").Concat(PathsIn(options.Member.AuthToken, "pub-key="));

    /// <summary>The files of the encryption key, and what opens a key in Vault or in a token.</summary>
    public static IEnumerable<string> KeySourceFiles(ServerOptions options) =>
    [
        .. PathsIn(options.EncryptionKey, "file:"),
        .. options.EncryptionKey.Split(',', '?', '&').Select(static part => part.Split('=', 2))
            .Where(static pair => pair is ["token-file" or "pin-source", _])
            .Select(static pair => Uri.UnescapeDataString(pair[1]).Replace("file:", "", StringComparison.Ordinal)),
    ];

    /// <summary>The keys of the CAs, and root's.</summary>
    public static IEnumerable<string> ManagedKeys(ServerOptions options) => !Directory.Exists(options.CaDir) ? [] :
    [
        .. AuthorityFolder.SecretFiles(options.CaDir),
        Path.Combine(new ClusterLayout(Path.Combine(options.CaDir, "..")).ClientFolder, "client-key.pem"),
        new ClusterLayout(Path.Combine(options.CaDir, "..")).Client.SealedKey,
    ];

    private static IEnumerable<string> OtherSecrets(ServerOptions options) =>
    [
        .. PathsIn(options.Member.AuthToken, "priv-key="),
        options.KeyPasswordFile,
        .. KeySourceFiles(options),
        options.Member.Audit.Path.Length > 0 ? AuditLog.SigningKeyPath(options.Member.Audit, options.Member.AuditDirectory) : "",
    ];

    private static IEnumerable<string> FilesIn(string directory) =>
        Directory.Exists(directory) ? Directory.EnumerateFiles(directory, "*", s_everything) : [];

    private static IEnumerable<FileFacts> Of(Kind kind, IEnumerable<string> paths)
    {
        foreach (string path in paths.Where(static path => path.Length > 0).Select(Path.GetFullPath).Distinct(StringComparer.Ordinal))
        {
            if (FileStatus.Read(path) is not { } status)
                continue;
            uint mode = (uint)status.Mode & 0x1FF;
            yield return new FileFacts { Kind = kind, Path = path, Mode = mode, Owner = status.Owner, Group = status.Group };
        }
    }
}
