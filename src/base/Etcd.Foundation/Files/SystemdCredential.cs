using System.Collections.Concurrent;

namespace Etcd.Foundation.Files;

/// <summary>Paths that name a credential of the service, such as <c>%d/key</c>.</summary>
public static class SystemdCredential
{
    /// <summary>The variable in which systemd names the folder of the credentials.</summary>
    public const string FolderVariable = "CREDENTIALS_DIRECTORY";

    /// <summary>systemd expands none of them in an EnvironmentFile, where the packaged unit has its settings.</summary>
    private static readonly string[] s_prefixes = [$"${FolderVariable}/", $"${{{FolderVariable}}}/", "%d/"];

    /// <summary>The variables of this process that were read from a credential, by name.</summary>
    public static ConcurrentDictionary<string, LoadedVariable> LoadedVariables { get; } = new(StringComparer.Ordinal);

    /// <returns>Null for an ordinary path.</returns>
    public static string? NameIn(string path) =>
        s_prefixes.FirstOrDefault(prefix => path.StartsWith(prefix, StringComparison.Ordinal)) is { } found ? path[found.Length..] : null;

    /// <returns>The path as it is, unless it names a credential and this process has credentials.</returns>
    public static string Expand(string path, Func<string, string?> environment) =>
        NameIn(path) is { } name && environment(FolderVariable) is { Length: > 0 } folder ? Path.Join(folder, name) : path;

    /// <summary>What to do when <see cref="FolderVariable"/> is not set.</summary>
    public static string FixFor(string name) =>
        $"add LoadCredential={name}:PATH or LoadCredentialEncrypted={name}:PATH to the unit; outside it, give the file's own path";

    /// <summary>Completes a fix for a login that has a part in a credential, so that nobody writes the secret into the settings.</summary>
    public static string CompleteFix(string fix) => fix + string.Concat(
        from variable in LoadedVariables
        where variable.Value.Related.Any(name => fix.Contains(name, StringComparison.Ordinal))
        select $". {variable.Key} is a credential, so restart each member in turn after you have changed it there. To change it, "
            + variable.Value.HowToChange());
}
