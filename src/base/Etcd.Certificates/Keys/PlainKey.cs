using Etcd.Certificates.Errors;
using Etcd.Cryptography.EncryptedKeys;

namespace Etcd.Certificates.Keys;

/// <summary>The check of the commands that keep a folder of keys. Their advice for a damaged key would lose an encrypted one.</summary>
public static class PlainKey
{
    /// <exception cref="PkiException">The key is encrypted.</exception>
    public static void Require(string pem, string path)
    {
        if (KeyProtection.IsEncrypted(pem) || KeyProtection.IsSealed(pem))
        {
            throw new PkiException(
                $"{path} is encrypted, and the keys in this folder must be plain",
                "put the plain key back, and encrypt only the copy on the machine that uses it");
        }
    }
}
