using Etcd.Cli;
using Etcd.Settings;

namespace Etcd.Restoring;

/// <summary>The member on this machine, whose key and credentials a command uses where the caller gives none.</summary>
internal static class LocalMember
{
    /// <returns>That of the shell's <c>etcdctl.env</c>, or else the service's. Null if this user can read neither.</returns>
    public static MemberSettings? Find(Terminal terminal)
    {
        if (!terminal.IsConsole)
            return null;
        string? certificate = terminal.Environment.GetValueOrDefault("ETCDCTL_CERT");
        string? folder = Path.GetDirectoryName(Path.GetDirectoryName(certificate));
        string file = Path.Join(folder, "etcd.yaml");
        try
        {
            bool hasOwnFolder = folder is not (null or "/etc/etcd") && File.Exists(file);
            return (hasOwnFolder ? ServerLaunch.FromConfigFile(file, terminal.Environment) : ServerLaunch.FromUnit(ServerLaunch.UsualUnit))
                .ReadSettings(warn: static _ => { });
        }
        catch (Exception unreadable) when (unreadable is SettingsException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Its credentials are not tried on other buckets.</summary>
    public static MemberSettings? FindWriterOf(string url, Terminal terminal) =>
        Find(terminal) is { } member && member[MemberSettings.ArchiveUrl]?.TrimEnd('/') == url.TrimEnd('/') ? member : null;

    /// <summary>The caller's own variables win.</summary>
    public static void UseVariables(IEnumerable<KeyValuePair<string, string>>? variables, Terminal terminal)
    {
        if (!terminal.IsConsole)
            return;
        ServiceVariables.Export(variables ?? []);
        foreach (string name in CredentialVariables.Names)
        {
            try
            {
                CredentialVariables.Load(name, ServiceCredentials.FindPath);
            }
            catch (SettingsException failure)
            {
                // A restore from a file must work after the TPM is lost.
                terminal.Error.WriteLine($"warning: {failure.Message}; if this command needs {name}, export it with the rest of its login");
            }
        }
    }
}
