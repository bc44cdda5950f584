using System.Collections.Concurrent;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.Settings;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Restoring;

/// <summary>Gives root's commands the credentials of the etcd service, without writing them to a disk.</summary>
internal static class ServiceCredentials
{
    /// <summary>Files in memory, by the credential's name. The path of each works only while it is open.</summary>
    private static readonly ConcurrentDictionary<string, SafeFileHandle> s_copies = new(StringComparer.Ordinal);

    /// <summary>Lets this process read a credential that the service does not have yet.</summary>
    public static void Offer(string name, byte[] content) => s_copies[name] = MemoryFiles.CreateUnnamed(content);

    /// <returns>Null if the service has no credential of that name.</returns>
    /// <exception cref="SettingsException">It cannot be decrypted.</exception>
    public static string? FindPath(string name)
    {
        if (Environment.GetEnvironmentVariable(SystemdCredential.FolderVariable) is [_, ..] own && File.Exists(Path.Join(own, name)))
            return Path.Join(own, name);
        if (!s_copies.ContainsKey(name))
        {
            UnitCredential? credential = UnitCredential.Find(ServerLaunch.UsualUnit, name);
            if (credential is not { IsEncrypted: true })
                return credential?.Path;
            Offer(name, credential.Decrypt());
        }
        return $"/proc/self/fd/{s_copies[name].DangerousGetHandle()}";
    }
}
