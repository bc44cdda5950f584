using Etcd.Foundation;
using Etcd.Protocol.Security;
using static Etcd.Doctor.Security.Observation;
using Kind = Etcd.Protocol.Security.FileFacts.Types.Kind;

namespace Etcd.Doctor.Security.Rules;

/// <summary>Modes and owners of the data, the certificates and the keys.</summary>
internal static class FileRules
{
    private const uint Mode700 = 0x1C0, Mode644 = 0x1A4, Mode600 = 0x180;

    /// <summary>systemd gives one service access to the files there by an ACL, whose mask shows as the group's rights.</summary>
    private const string Credentials = "/run/credentials/";

    /// <summary>The directory that the benchmark and the STIG mean when they demand root as the owner.</summary>
    private const string KubernetesPki = "/etc/kubernetes/pki";

    public static IEnumerable<Rule> All =>
    [
        new(
            "data-dir-mode", "The data directory has mode 700 or less", ["CIS 1.1.11", "TOB-ETCD-003"],
            Of(DirectoryIsPrivate, Kind.DataDirectory)),
        new("data-file-mode", "The data files have mode 644 or less", ["V-242459"], Of(DataFilesAreSafe, Kind.DataFile)),
        new(
            "data-dir-owner", "The data belongs to etcd:etcd", ["CIS 1.1.12", "V-242445"],
            Of(BelongsToEtcd, Kind.DataDirectory, Kind.DataFile)),
        new(
            "pki-owner", "Certificates and keys belong to root or to the member's user", ["CIS 1.1.19", "V-242451"],
            Of(PkiHasRightOwner, Kind.Certificate, Kind.Key, Kind.PkiDirectory)),
        new(
            "certificate-mode", "Certificate files have mode 644 or less", ["CIS 1.1.20", "V-242466"],
            Of(CertificatesAreSafe, Kind.Certificate)),
        new("key-mode", "Key files have mode 600 or less", ["CIS 1.1.21", "V-242467"], Of(KeysArePrivate, Kind.Key)),
    ];

    private static Func<Inspection, IReadOnlyList<Observation>> Of(
        Func<FileFacts[], SecurityFactsResponse, Observation> judge, params Kind[] kinds) =>
        cluster => cluster.Each(report => report.Files.Where(file => kinds.Contains(file.Kind)).ToArray() is [_, ..] files
            ? judge(files, report)
            : NotChecked(report.Files.Count == 0 ? "its system does not report modes and owners" : "it has no such file"));

    private static Observation DirectoryIsPrivate(FileFacts[] files, SecurityFactsResponse report) =>
        Above(Mode700, files) is [_, ..] open
            ? Failed(Modes(open), Fixes.Local("close it to other users", [.. Own(open, report),
                ShellLine.Of($"chmod 700 {Fixes.Paths(open):path}")]))
            : Passed(Modes(files));

    private static Observation DataFilesAreSafe(FileFacts[] files, SecurityFactsResponse report) =>
        Above(Mode644, files) is [_, ..] open
            ? Failed(Modes(open), Fixes.Local(
                "remove the rights", [ShellLine.Of($"find {Data(report):path} -type f -exec chmod a-x,go-w {{}} +")]))
            : Passed($"their modes are {string.Join(", ", files.Select(Octal).Distinct(StringComparer.Ordinal))}");

    private static Observation CertificatesAreSafe(FileFacts[] files, SecurityFactsResponse _) =>
        Above(Mode644, files) is [_, ..] open
            ? Failed(Modes(open), Fixes.Local("remove the rights", [ShellLine.Of($"chmod a-x,go-w {Fixes.Paths(open):path}")]))
            : Passed(Modes(files));

    private static Observation KeysArePrivate(FileFacts[] files, SecurityFactsResponse report) =>
        Above(Mode600, files.Where(static file => !file.Path.StartsWith(Credentials, StringComparison.Ordinal))) is [_, ..] open
            ? Failed(Modes(open), Fixes.Local(
                "close them to other users, and replace any key that they may have read",
                [.. Own(open, report), ShellLine.Of($"chmod 600 {Fixes.Paths(open):path}")]))
            : Passed(Modes(files));

    private static Observation BelongsToEtcd(FileFacts[] files, SecurityFactsResponse report)
    {
        FileFacts[] foreign = [.. files.Where(static file => (file.Owner, file.Group) != ("etcd", "etcd"))];
        if (foreign.Length == 0)
            return Passed($"{files[0].Path} and its files belong to etcd:etcd");
        // In a container, the IDs of the machine's users have no names.
        if (foreign.FirstOrDefault(static file => !IsNumber(file.Owner) || !IsNumber(file.Group)) is not { } named)
            return NotChecked($"{Owners(foreign[..1])}, and these IDs have no names where the member runs");
        string advice = report.Process.User == "etcd"
            ? "give it to etcd"
            : $"do this last, because the other fixes assume that the member runs as {report.Process.User}. Stop the member, "
                + "run the command, give the user etcd its settings, keys, certificates and logs, and start it as that user";
        IEnumerable<string> directories = Fixes.Paths(files.Where(static file => file.Kind == Kind.DataDirectory));
        return Failed(Owners([named]), Fixes.Local(advice,
        [
            "{ getent passwd etcd >/dev/null || useradd --system --user-group etcd; }",
            ShellLine.Of($"chown etcd:etcd {directories:path}"),
            ShellLine.Of($"chown -R etcd:etcd {Data(report).Concat(AuditFolder(files[0], report)):path}"),
        ]));
    }

    /// <summary>It has the audit log's signing key and last checkpoint.</summary>
    private static string[] AuditFolder(FileFacts dataDirectory, SecurityFactsResponse report) =>
        report.Audit is null ? [] : [dataDirectory.Path.TrimEnd('/') + "/audit"];

    /// <summary>A member that is not root can read a key of mode 600 only if it owns it.</summary>
    private static Observation PkiHasRightOwner(FileFacts[] files, SecurityFactsResponse report)
    {
        FileFacts[] foreign = [.. files.Where(file => IsOfKubernetes(file) ? (file.Owner, file.Group) != ("root", "root")
            : file.Owner != "root" && file.Owner != report.Process.User)];
        if (foreign.Length == 0)
            return Passed($"they belong to {string.Join(", ", files.Select(static file => file.Owner).Distinct(StringComparer.Ordinal))}");
        bool needsRoot = foreign.Any(IsOfKubernetes);
        if (needsRoot && report.Process.User != "root")
            return Failed(
                Owners(foreign), new Fix($"move them out of {KubernetesPki}: the member could not read a key that belongs to root"));
        // Another directory may be somebody's home.
        if (foreign.Any(static file => file.Kind == Kind.PkiDirectory && !file.Path.StartsWith("/etc/", StringComparison.Ordinal)))
            return Failed(Owners(foreign), new Fix("move them to a directory that belongs to root, such as /etc/etcd/ssl"));
        string owner = needsRoot ? "root:root" : report.Process.User;
        return Failed(Owners(foreign), Fixes.Local($"give them to {owner}", [ShellLine.Of($"chown {owner} {Fixes.Paths(foreign):path}")]));
    }

    private static bool IsOfKubernetes(FileFacts file) => (file.Path + "/").StartsWith(KubernetesPki + "/", StringComparison.Ordinal);

    /// <summary>A member that gets at a file through its group would be locked out by a stricter mode alone.</summary>
    private static string[] Own(FileFacts[] files, SecurityFactsResponse report) =>
        report.Process.User != "root" && files.Where(file => file.Owner != report.Process.User).ToArray() is [_, ..] foreign
            ? [ShellLine.Of($"chown {report.Process.User} {Fixes.Paths(foreign):path}")]
            : [];

    /// <summary>What etcd has made: the data directory itself may hold other things.</summary>
    private static IEnumerable<string> Data(SecurityFactsResponse report) =>
        report.Files.Where(static file => file.Kind == Kind.DataDirectory)
            .Select(static (directory, at) => at == 0 ? directory.Path.TrimEnd('/') + "/member" : directory.Path);

    private static FileFacts[] Above(uint mode, IEnumerable<FileFacts> files) => [.. files.Where(file => (file.Mode & ~mode) != 0)];

    private static bool IsNumber(string name) => name != "0" && name.All(char.IsAsciiDigit);

    private static string Octal(FileFacts file) => Convert.ToString(file.Mode, 8).PadLeft(3, '0');

    private static string Modes(FileFacts[] files) => List(files, static file => $"mode {Octal(file)}");

    private static string Owners(FileFacts[] files) => List(files, static file => $"owner {file.Owner}:{file.Group}");

    private static string List(FileFacts[] files, Func<FileFacts, string> property) => string.Join("; ", files
        .GroupBy(property, StringComparer.Ordinal)
        .Select(static same => $"{same.Key} on {string.Join(", ", same.Select(static file => file.Path))}"));
}
