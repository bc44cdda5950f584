namespace Etcd.Hosting.Configuration.FlagTables;

/// <summary>Every setting of the server, in the order of the help text. One row is all that a new flag needs: it gives the flag, the
/// variable, the key of the config file, the help and its line in docs/reference/flags.md.</summary>
internal static class FlagTable
{
    public static IReadOnlyList<Setting> All { get; } =
    [
        .. MemberFlags.All,
        .. ClusteringFlags.All,
        .. AutopilotFlags.All,
        .. PodFlags.All,
        .. DiscoveryFlags.All,
        .. UpkeepFlags.All,
        .. ArchiveFlags.All,
        .. EncryptionFlags.All,
        .. SecurityFlags.All,
        .. CertificateFlags.All,
        .. AuditFlags.All,
        .. LoggingFlags.All,
        .. V2Flags.All,
        .. UnsafeFlags.All,
    ];

    /// <summary><see cref="All"/> and the names of Go's older releases, which work and are not in the help text.</summary>
    public static IReadOnlyList<Setting> AllWithOldNames { get; } = [.. All, .. OldNames.Of(All)];

    private static readonly Dictionary<string, Setting> s_byName = AllWithOldNames.ToDictionary(static f => f.Name, StringComparer.Ordinal);

    private static readonly Dictionary<string, Setting> s_byAnyCase = AllWithOldNames.ToDictionary(static f => f.Name, StringComparer.OrdinalIgnoreCase);

    private static readonly Dictionary<string, Setting> s_byVariable = AllWithOldNames.ToDictionary(static f => f.Variable, StringComparer.Ordinal);

    public static Setting? Find(string name) => s_byName.GetValueOrDefault(name);

    /// <summary>Compat: keys of a config file may be written in any letter case.</summary>
    public static Setting? FindAnyCase(string name) => s_byAnyCase.GetValueOrDefault(name);

    public static Setting? FindVariable(string variable) => s_byVariable.GetValueOrDefault(variable);
}
