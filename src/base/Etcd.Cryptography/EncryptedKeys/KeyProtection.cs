using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Etcd.Foundation;
using Etcd.Foundation.Files;

namespace Etcd.Cryptography.EncryptedKeys;

/// <summary>How a program's private keys are encrypted on disk: with a password (docs/secure/key-passwords.md), or sealed. Every private
/// key of a member is read and written through it. Thread-safe.</summary>
/// <param name="PasswordPath">Empty if no password file was given. It is read only for an encrypted key.</param>
/// <param name="Setting">What the user sets to name a password file.</param>
public sealed record KeyProtection(string PasswordPath, string Setting = "--" + KeyProtection.Flag)
{
    /// <summary>The flag has this name in every program.</summary>
    public const string Flag = "key-password-file";

    /// <summary>The PEM label of a sealed file.</summary>
    public const string SealedLabel = "ETCD SEALED KEY";

    private const string Begin = $"-----BEGIN {EncryptedPkcs8.PemLabel}-----", LegacyHeader = "Proc-Type: 4,ENCRYPTED";
    private const int MaxResults = 32;

    /// <summary>Key derivation is slow by design. A member checks its files twice a minute, and a rejected key at each handshake.</summary>
    private static readonly ConcurrentDictionary<(string Pem, string Passwords), byte[]?> s_results = new();

    public static KeyProtection None { get; } = new("");

    /// <summary>Null if <c>--seal-keys</c> is not set.</summary>
    public IKeySeal? Seal { get; init; }

    public bool Seals => Seal is { IsOn: true };

    public static bool IsSealed(string text) => text.Contains($"-----BEGIN {SealedLabel}-----", StringComparison.Ordinal);

    public static bool IsSealed(byte[] content) => IsSealed(TextFile.DecodePem(content));

    public static bool IsSealedFile(string path) => File.Exists(path) && IsSealed(InputLimit.Pem.Read(path));

    /// <summary>Whether the first private key of a PEM text is encrypted.</summary>
    public static bool IsEncrypted(string pem) => pem.Split("PRIVATE KEY-----", 3) is [var before, var body, ..]
        && (before.EndsWith("ENCRYPTED ", StringComparison.Ordinal) || body.Contains(LegacyHeader, StringComparison.Ordinal));

    /// <returns>The key in plain PEM. A text without an encrypted key is returned as it is.</returns>
    /// <exception cref="CryptographicException">The message continues a sentence that begins with the key's file.</exception>
    public string Decrypt(string pem, string keyPath)
    {
        if (IsSealed(pem))
            pem = TextFile.DecodePem(Unseal(Encoding.UTF8.GetBytes(pem), keyPath));
        return IsEncrypted(pem) ? PemEncoding.WriteString("PRIVATE KEY", TryPasswords(pem, keyPath)) : pem;
    }

    /// <returns>What the file held before it was sealed. Other content is returned as it is.</returns>
    /// <inheritdoc cref="Decrypt" path="/exception"/>
    public byte[] Unseal(byte[] content, string keyPath) => !IsSealed(content) ? content
        : Seal?.Open(content, keyPath) ?? throw new CryptographicException(
            "is sealed, so only its member can read it, with --seal-keys and its --encryption-key. To store its keys in plain text, "
            + "start that member with --seal-keys=false");

    /// <returns>What to write into the file of a new key.</returns>
    public byte[] Protect(byte[] plain) => Seal is { IsOn: true } seal ? seal.Seal(plain) : plain;

    private byte[] TryPasswords(string pem, string keyPath)
    {
        byte[] der = Decode(pem, keyPath);
        if (PasswordPath.Length == 0)
            throw new CryptographicException($"is encrypted: write its password into a file, and name that file with {Setting}");
        byte[] passwords = PasswordFile.Read(PasswordPath);
        (string, string) input = (pem, Convert.ToHexString(passwords));
        if (!s_results.TryGetValue(input, out byte[]? plain))
        {
            if (s_results.Count >= MaxResults)
                s_results.Clear();
            s_results[input] = plain = PasswordFile.PasswordsIn(passwords).Select(password => EncryptedPkcs8.Decrypt(der, password))
                .FirstOrDefault(static key => key is not null);
        }
        return plain ?? throw new CryptographicException(
            $"is encrypted, and no line of {PasswordPath} opens it: add its password as a line, where spaces count too. A pipe or a "
            + "credential of systemd changes only with a restart. If the password is right, the key is damaged or has an outdated cipher; "
            + (SystemCryptography.Current.UsesOpenSsl ? "" : "a key that is encrypted with scrypt opens only on Linux; ")
            + ShellLine.Of($"test it with: openssl pkey -noout -in {keyPath}"));
    }

    private byte[] Decode(string pem, string keyPath)
    {
        int start = pem.IndexOf(Begin, StringComparison.Ordinal);
        if (start < 0 && pem.Contains(LegacyHeader, StringComparison.Ordinal))
        {
            throw new CryptographicException(
                $"is encrypted in OpenSSL's old format, and {Setting} needs PKCS#8. Convert it, and use the new file: "
                + ShellLine.Of($"openssl pkcs8 -topk8 -in {keyPath} -out {keyPath + ".p8"}"));
        }
        return start >= 0 && PemEncoding.TryFind(pem.AsSpan(start), out PemFields block) && block.Location.Start.Value == 0
            ? Convert.FromBase64String(pem[start..][block.Base64Data])
            : throw new CryptographicException("has an encrypted key that is damaged or cut off: copy the file again");
    }
}
