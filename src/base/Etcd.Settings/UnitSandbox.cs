namespace Etcd.Settings;

/// <summary>The paths that a systemd unit hides from its program, or makes read-only.</summary>
public sealed class UnitSandbox
{
    private static readonly string[] s_homes = ["/home", "/root", "/run/user"];

    private readonly string[] _hidden, _bound, _readOnly, _writable;

    internal UnitSandbox(UnitFiles files)
    {
        string ModeOf(string key) => files.IsOn(key) ? "yes" : files.Values(key).LastOrDefault("no");
        // A bind mount is SOURCE[:TARGET[:OPTIONS]].
        string[] PathsOf(params string[] keys) => [.. keys.SelectMany(key => files.Values(key)).SelectMany(ServiceUnit.Words)
            .Select(static one => one.TrimStart('-', '+').Split(':').Take(2).Last())];

        string[] temporary = ModeOf("PrivateTmp") is "yes" or "disconnected" ? ["/tmp", "/var/tmp"] : [];
        string[] system = ModeOf("ProtectSystem") switch
        {
            "yes" => ["/usr", "/boot", "/efi"],
            "full" => ["/usr", "/boot", "/efi", "/etc"],
            "strict" => ["/"],
            _ => [],
        };
        _hidden = [.. ModeOf("ProtectHome") is "yes" or "tmpfs" ? s_homes : [], .. temporary, .. PathsOf("InaccessiblePaths")];
        _bound = PathsOf("BindPaths", "BindReadOnlyPaths");
        _readOnly = [.. ModeOf("ProtectHome") == "read-only" ? s_homes : [], .. system, .. PathsOf("ReadOnlyPaths", "BindReadOnlyPaths")];
        _writable =
        [
            "/dev", "/proc", .. PathsOf("ReadWritePaths", "ReadWriteDirectories", "BindPaths"),
            .. ServiceUnit.FolderSettings.Keys.SelectMany(setting => ServiceUnit.FoldersOf(files, setting)),
        ];
    }

    /// <param name="path">Absolute.</param>
    public bool Hides(string path) => LongestAbove(path, _hidden) > LongestAbove(path, _bound);

    /// <inheritdoc cref="Hides"/>
    public bool IsReadOnly(string path) => LongestAbove(path, _readOnly) > LongestAbove(path, _writable);

    /// <summary>The length of the deepest folder that contains the path, or 0. Its rule wins.</summary>
    private static int LongestAbove(string path, string[] folders) => folders.Select(static folder => folder.TrimEnd('/') + "/")
        .Where(folder => $"{path}/".StartsWith(folder, StringComparison.Ordinal)).Select(static folder => folder.Length).Append(0).Max();
}
