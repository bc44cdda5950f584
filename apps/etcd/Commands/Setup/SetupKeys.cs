using Etcd.Cli;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Encryption;
using Etcd.Encryption.Sources;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Configuration.FlagTables;
using Etcd.Pki.Managed;
using Etcd.Restoring;
using Etcd.Server.Boot;

namespace Etcd.App.Commands.Setup;

/// <summary>Lets a command read and write a member's private keys as the member would.</summary>
internal static class SetupKeys
{
    public const string SealUsage = "store the member's private keys encrypted under its encryption key";

    /// <param name="settings">The member's flags and variables.</param>
    /// <exception cref="BootException">They ask for sealing and name no key.</exception>
    /// <exception cref="KeyException">They name a key that cannot be used.</exception>
    public static ManagedFiles FilesFor(IReadOnlyDictionary<string, string> settings, Terminal terminal)
    {
        if (FlagValues.ParseBool(settings.GetValueOrDefault(SharedSettings.SealKeys, "")) is not { } isOn)
            return ManagedFiles.Real;
        if (isOn && !Os.IsLinux)
            throw new BootException("--seal-keys works only on Linux", "set --seal-keys=false, or run the member on Linux");
        string key = settings.GetValueOrDefault(SharedSettings.Key, "");
        if (isOn && KeySources.OfProcess.WithoutRecoveryKeys(key).Trim().Length == 0)
            throw new BootException("--seal-keys needs the key that it seals with", "give the member an --encryption-key for daily use");
        string recovery = settings.GetValueOrDefault(SharedSettings.RecoveryKey, "");
        return FilesFor(KeyFlag.SourcesFor(terminal, settings).Open(key, recovery), isOn);
    }

    public static ManagedFiles FilesFor(Keyring keys, bool seals) => new(RealFileSystem.Instance)
    {
        Protection = KeyProtection.None with { Seal = new KeySeal(keys, seals, TimeProvider.System) { MayBlock = true } },
    };
}
