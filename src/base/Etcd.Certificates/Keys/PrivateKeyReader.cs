using System.Security.Cryptography;
using System.Text;
using Etcd.Certificates.Errors;
using Etcd.Cryptography;
using Etcd.Cryptography.EncryptedKeys;

namespace Etcd.Certificates.Keys;

/// <summary>Reads private keys: PKCS#1, PKCS#8, SEC 1, encrypted PKCS#8 and the legacy encrypted PEM of OpenSSL.</summary>
public static class PrivateKeyReader
{
    /// <summary>Reads the first key of a PEM text.</summary>
    /// <param name="pem">The text; parameters and other blocks before the key are skipped.</param>
    /// <param name="password">For an encrypted key; null means that only a plain key will do.</param>
    /// <exception cref="PkiException">2002 no PEM, 2003 no key we can read, 2100 encrypted but no password.</exception>
    public static PrivateKey Read(ReadOnlySpan<char> pem, string? password = null)
    {
        IReadOnlyList<PemItem> blocks = PemItem.ReadAll(pem);
        PemItem block = PrivateKeys.FindIn(blocks)
            ?? blocks.FirstOrDefault()
            ?? throw new PkiException(PkiErrorCategory.PrivateKey, PkiReason.DecodeFailed)
                .WithFix("the key file has no PEM block; it must begin with -----BEGIN … PRIVATE KEY-----");
        if (block.Headers.TryGetValue("Proc-Type", out string? procType) && procType.Contains("ENCRYPTED", StringComparison.Ordinal))
        {
            if (password is null)
                throw NeedsPassword();
            return ReadDer(LegacyPemCipher.Decrypt(block, password));
        }
        if (block.Label == EncryptedPkcs8.PemLabel)
            return ReadEncryptedPkcs8(block.Bytes, password);
        return ReadDer(block.Bytes);
    }

    /// <summary>Reads a key whose container is not named: PKCS#8, PKCS#1 or SEC 1.</summary>
    /// <exception cref="PkiException">2003.</exception>
    public static PrivateKey ReadDer(ReadOnlySpan<byte> der)
    {
        try
        {
            return PrivateKey.Wrap(PrivateKeys.Read(der.ToArray()));
        }
        catch (UnsupportedKeyException missing)
        {
            throw new PkiException(PkiErrorCategory.PrivateKey, PkiReason.Unavailable).WithFix(missing.Message);
        }
        catch (CryptographicException unreadable)
        {
            throw ParseFailed(unreadable.Message);
        }
    }

    private static PrivateKey ReadEncryptedPkcs8(ReadOnlySpan<byte> der, string? password)
    {
        // Compat: cfssl cannot read this form at all and says 2003; the fix tells why.
        if (password is null)
            throw ParseFailed("the key is encrypted (PKCS#8): give its password, or decrypt it with: openssl pkcs8 -in KEY -out PLAIN-KEY");
        return ReadDer(EncryptedPkcs8.Decrypt(der, Encoding.UTF8.GetBytes(password))
            ?? throw ParseFailed("wrong password, or an encryption that this system cannot undo"));
    }

    private static PkiException NeedsPassword() =>
        new PkiException(PkiErrorCategory.PrivateKey, PkiReason.Encrypted)
            .WithFix("set CFSSL_CA_PK_PASSWORD for a CA key; any other key in this format must be decrypted first");

    private static PkiException ParseFailed(string fix) =>
        new PkiException(PkiErrorCategory.PrivateKey, PkiReason.ParseFailed).WithFix(fix);
}
