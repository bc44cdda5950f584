using System.Collections.Concurrent;
using System.Security.Cryptography;
using Etcd.Foundation;

namespace Etcd.Cryptography.EncryptedKeys;

/// <summary>Decrypts one key file with the passwords of a password file (docs/secure/key-passwords.md). Not thread-safe.</summary>
/// <remarks>It remembers the last key that it has opened, so a renewed certificate needs no password.</remarks>
/// <param name="keyPath">For messages.</param>
/// <param name="passwordFile">Null or empty if none was given. It is read only for an encrypted key.</param>
/// <param name="setting">What the user sets to name a password file.</param>
public sealed class KeyDecryptor(string keyPath, string? passwordFile, string setting = "--" + KeyDecryptor.Flag)
{
    /// <summary>The flag has this name in every program.</summary>
    public const string Flag = "key-password-file";

    private const string Begin = $"-----BEGIN {EncryptedPkcs8.PemLabel}-----", LegacyHeader = "Proc-Type: 4,ENCRYPTED";
    private const int MaxResults = 32;

    /// <summary>Key derivation is slow by design. A member checks its files twice a minute, and a rejected key at each handshake.</summary>
    private static readonly ConcurrentDictionary<(string Pem, string Passwords), byte[]?> s_results = new();

    private (string Pem, string Plain)? _opened;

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
        (string, string) input = (pem, Convert.ToHexString(passwords));
        if (!s_results.TryGetValue(input, out byte[]? plain))
        {
            if (s_results.Count >= MaxResults)
                s_results.Clear();
            s_results[input] = plain = PasswordFile.PasswordsIn(passwords).Select(password => EncryptedPkcs8.Decrypt(der, password))
                .FirstOrDefault(static key => key is not null);
        }
        return plain ?? throw new CryptographicException(
            $"is encrypted, and no line of {passwordFile} opens it: add its password as a line, where spaces count too. A pipe or a "
            + "credential of systemd changes only with a restart. If the password is right, the key is damaged or has an outdated cipher; "
            + $"test it with: openssl pkey -noout -in {PosixShell.Quote(keyPath)}");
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
