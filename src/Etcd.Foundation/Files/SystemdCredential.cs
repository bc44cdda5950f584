using System.Collections.Concurrent;

namespace Etcd.Foundation.Files;

/// <summary>Paths that name a credential of the service, such as <c>%d/key</c>.</summary>
public static class SystemdCredential
{
    /// <summary>The variable in which systemd names the folder of the credentials.</summary>
    public const string FolderVariable = "CREDENTIALS_DIRECTORY";

    /// <summary>systemd expands none of them in an EnvironmentFile, where the packaged unit has its settings.</summary>
    private static readonly string[] s_prefixes = [$"${FolderVariable}/", $"${{{FolderVariable}}}/", "%d/"];

    /// <summary>The variables of this process that were read from a credential, each with the path that it was set to.</summary>
    public static ConcurrentDictionary<string, string> LoadedVariables { get; } = new(StringComparer.Ordinal);

    /// <returns>Null for an ordinary path.</returns>
    public static string? NameIn(string path) =>
        s_prefixes.FirstOrDefault(prefix => path.StartsWith(prefix, StringComparison.Ordinal)) is { } found ? path[found.Length..] : null;

    /// <returns>The path as it is, unless it names a credential and this process has credentials.</returns>
    public static string Expand(string path, Func<string, string?> environment) =>
        NameIn(path) is { } name && environment(FolderVariable) is { Length: > 0 } folder ? Path.Join(folder, name) : path;

    /// <summary>What to do when <see cref="FolderVariable"/> is not set.</summary>
    public static string FixFor(string name) =>
        $"add LoadCredential={name}:PATH or LoadCredentialEncrypted={name}:PATH to the unit; outside it, give the file's own path";

    /// <summary>How to make a credential again. The secret is in no file meanwhile.</summary>
    public static string BindingStep(string name, string file) => "run this as root, with the secret as its input (a pipe, or paste it "
        + $"and press Ctrl-D): systemd-creds encrypt --with-key=host+tpm2 --name={name} - {file} && chmod 644 {file}";

    /// <summary>Completes a fix that names a variable from a credential, so that nobody writes the secret into the settings.</summary>
    public static string CompleteFix(string fix) => fix + string.Concat(
        from variable in LoadedVariables
        where fix.Contains(variable.Key, StringComparison.Ordinal) && NameIn(variable.Value) == variable.Key
        select $". {variable.Key} is a credential, which a member reads at its start. To change it, "
            + BindingStep(variable.Key, $"/etc/etcd/{variable.Key}.cred"));
}
