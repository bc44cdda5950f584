using System.Security.Cryptography;
using Etcd.Foundation;

namespace Etcd.Cryptography.EncryptedKeys;

/// <summary>Decrypts one key file with the passwords of a password file (docs/secure/key-passwords.md). Not thread-safe.</summary>
/// <remarks>It remembers its last result. So a renewed certificate needs no password, and a key with a wrong password does not cost a key
/// derivation at each handshake that looks at it again.</remarks>
/// <param name="keyPath">For messages.</param>
/// <param name="passwordFile">Null or empty if none was given. It is read only for an encrypted key.</param>
/// <param name="setting">What the user sets to name a password file.</param>
public sealed class KeyDecryptor(string keyPath, string? passwordFile, string setting = "--" + KeyDecryptor.Flag)
{
    /// <summary>The flag has this name in every program.</summary>
    public const string Flag = "key-password-file";

    private const string Begin = $"-----BEGIN {EncryptedPkcs8.PemLabel}-----", LegacyHeader = "Proc-Type: 4,ENCRYPTED";

    private (string Pem, string Plain)? _opened;
    private (string Pem, byte[] Passwords)? _rejected;

    /// <summary>Whether the first private key of a PEM text is encrypted.</summary>
    public static bool IsEncrypted(string pem) => pem.Split("PRIVATE KEY-----", 3) is [var before, var body, ..]
        && (before.EndsWith("ENCRYPTED ", StringComparison.Ordinal) || body.Contains(LegacyHeader, StringComparison.Ordinal));

    /// <returns>The key in plain PEM. A text without an encrypted key is returned as it is.</returns>
    /// <exception cref="CryptographicException">The message continues a sentence that begins with the key's file.</exception>
    public string Decrypt(string pem)
    {
        if (!IsEncrypted(pem))
            return pem;
        if (_opened?.Pem != pem)
            _opened = (pem, PemEncoding.WriteString("PRIVATE KEY", TryPasswords(pem)));
        return _opened.Value.Plain;
    }

    private byte[] TryPasswords(string pem)
    {
        byte[] der = Decode(pem);
        if (string.IsNullOrEmpty(passwordFile))
            throw new CryptographicException($"is encrypted: write its password into a file, and name that file with {setting}");
        byte[] passwords = PasswordFile.Read(passwordFile);
        if (_rejected is not { } last || last.Pem != pem || !last.Passwords.AsSpan().SequenceEqual(passwords))
        {
            foreach (byte[] password in PasswordFile.PasswordsIn(passwords))
            {
                if (EncryptedPkcs8.Decrypt(der, password) is { } plain)
                    return plain;
            }
        }
        _rejected = (pem, passwords);
        throw new CryptographicException(
            $"is encrypted, and no line of {passwordFile} opens it: add its password as a line, where spaces count too. "
            + $"To test the key and a password, run: openssl pkey -noout -in {PosixShell.Quote(keyPath)}");
    }

    private byte[] Decode(string pem)
    {
        int start = pem.IndexOf(Begin, StringComparison.Ordinal);
        if (start < 0 && pem.Contains(LegacyHeader, StringComparison.Ordinal))
        {
            throw new CryptographicException(
                $"is encrypted in OpenSSL's old format, and {setting} needs PKCS#8. Convert it, and use the new file: "
                + $"openssl pkcs8 -topk8 -in {PosixShell.Quote(keyPath)} -out {PosixShell.Quote(keyPath + ".p8")}");
        }
        return start >= 0 && PemEncoding.TryFind(pem.AsSpan(start), out PemFields block) && block.Location.Start.Value == 0
            ? Convert.FromBase64String(pem[start..][block.Base64Data])
            : throw new CryptographicException("has an encrypted key that is damaged or cut off: copy the file again");
    }
}
