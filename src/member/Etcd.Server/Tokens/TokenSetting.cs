using Etcd.Cryptography.EncryptedKeys;
using Etcd.Foundation.Logging;

namespace Etcd.Server.Tokens;

/// <summary>Tries a value of <c>--auth-token</c> without a member.</summary>
public static class TokenSetting
{
    /// <summary>Throws and logs what a start would. The default is passed over, because every start warns of it.</summary>
    public static void Check(string specification, KeyProtection protection, Logger log)
    {
        if (specification != "simple")
            TokenProvider.Open(specification, TimeSpan.FromMinutes(1), TimeProvider.System, log, protection: protection);
    }
}
