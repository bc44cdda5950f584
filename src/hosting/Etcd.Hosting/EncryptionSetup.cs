using Etcd.Encryption;
using Etcd.Encryption.Sources;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Platform;
using Etcd.Hosting.Certificates;
using Etcd.Hosting.Configuration;
using Etcd.Server.Boot;

namespace Etcd.Hosting;

internal static class EncryptionSetup
{
    /// <summary>The fields of log lines that name the store's keys, users and roles.</summary>
    private static readonly string[] s_nameFields =
        ["request", "key", "range-end", "user", "user-name", "role-name", "added-role-name", "revoked-role-name", "largest-prefixes"];

    /// <summary>The journal is on the disk that <c>--seal-keys</c> protects.</summary>
    public static Logger HideNames(ServerOptions options, Logger log) => options.SealsKeys == true ? log.Hiding(s_nameFields) : log;

    /// <exception cref="BootException">A flag or a key file is wrong.</exception>
    public static Keyring OpenKeys(ServerOptions options, Logger log)
    {
        // A key may come from a pipe, which can be read only once.
        if (options.KeyProtection.Seal is KeySeal seal)
            return seal.Keys.WithoutCache();
        try
        {
            return KeySources.OfProcess.OpenForMember(
                options.EncryptionKey, options.EncryptionRecoveryKey, [options.Member.DataDirectory, options.Member.WalDirectory],
                (problem, fix) => log.For("hosting").Warn(problem, ("fix", fix)));
        }
        catch (KeyException invalid)
        {
            throw new BootException(invalid.Message, invalid.Fix, cause: invalid);
        }
    }

    /// <summary>Lets the readers of private keys open sealed ones, if <c>--seal-keys</c> is set.</summary>
    /// <exception cref="BootException">A flag or a key file is wrong.</exception>
    public static void AddSeal(ServerOptions options, Logger log)
    {
        if (options.SealsKeys is not { } isOn)
            return;
        var seal = new KeySeal(OpenKeys(options, log), isOn, TimeProvider.System);
        options.KeyProtection = options.KeyProtection with { Seal = seal };
        if (!isOn || KeeperSetup.PkiOf(options, log) is not { } pki)
            return;
        foreach (string path in KeeperSetup.GivenKeysOf(options).Except(pki.OtherKeyFiles).Where(static path => !MemoryFiles.Has(path)))
        {
            log.For("hosting").Warn(
                $"{path} stays in plain text, because --seal-keys changes no file outside the member's folders",
                ("fix", $"move it into {Path.GetDirectoryName(options.PeerTls.Settings.KeyFile)}, and name it there"));
        }
    }
}
