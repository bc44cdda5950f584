using System.Text.RegularExpressions;

namespace Etcd.Settings;

/// <summary>Copies a setting that decides what a unit's program sees and may do, for a transient unit that runs beside it.</summary>
internal static partial class ExecutionSetting
{
    /// <returns><c>Key=value</c> lines; none for another kind of setting.</returns>
    public static IEnumerable<string> Copy(string key, IEnumerable<string> values)
    {
        // In a transient unit these lines do not add up, and an empty one means no capabilities.
        if (key is "CapabilityBoundingSet" or "AmbientCapabilities")
            return [$"{key}={string.Join(' ', values)}"];
        // systemd would change the owners of a folder that the running member uses, or delete it afterwards.
        if (UnitSandbox.OwnFolders.TryGetValue(key, out string? parent))
        {
            return values.SelectMany(ServiceUnit.Words).Select(static name => name.Split(':')[0])
                .Select(name => Path.Exists($"{parent}/{name}") ? $"ReadWritePaths=\"{parent}/{name}\"" : $"{key}=\"{name}\"");
        }
        return CopiedKey().IsMatch(key) ? values.Select(value => $"{key}={value}") : [];
    }

    [GeneratedRegex(
        "^(User|Group|SupplementaryGroups|UMask|NoNewPrivileges|TemporaryFileSystem|(Protect|Private|Restrict|SystemCall|Device).*)$"
            + "|Environment|Credential|Paths$|Director(y|yMode|ies)$",
        RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex CopiedKey();
}
