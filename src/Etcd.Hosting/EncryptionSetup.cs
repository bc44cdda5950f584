using Etcd.Encryption;
using Etcd.Encryption.Sources;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.Server.Boot;

namespace Etcd.Hosting;

internal static class EncryptionSetup
{
    /// <exception cref="BootException">A flag or a key file is wrong.</exception>
    public static Keyring OpenKeys(ServerOptions options, Logger log)
    {
        try
        {
            return KeySources.OfProcess.OpenForMember(
                options.EncryptionKey, options.EncryptionRecoveryKey, [options.DataDir, options.WalDir],
                (problem, fix) => log.For("hosting").Warn(problem, ("fix", fix)));
        }
        catch (KeyException invalid)
        {
            throw new BootException(invalid.Message, invalid.Fix, cause: invalid);
        }
    }
}
