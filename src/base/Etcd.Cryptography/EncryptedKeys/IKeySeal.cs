using System.Security.Cryptography;

namespace Etcd.Cryptography.EncryptedKeys;

/// <summary>Encrypts the private keys of a member under its encryption key (docs/secure/sealed-keys.md). Thread-safe.</summary>
public interface IKeySeal
{
    /// <summary>False for a member that only opens its sealed files, on the way back to plain ones.</summary>
    bool IsOn { get; }

    /// <returns>The content of a sealed file.</returns>
    byte[] Seal(byte[] plain);

    /// <param name="path">For messages.</param>
    /// <exception cref="CryptographicException">The message continues a sentence that begins with the key's file.</exception>
    byte[] Open(byte[] content, string path);
}
