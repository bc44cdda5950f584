using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;

namespace Etcd.Cryptography.EncryptedKeys;

/// <summary>Decrypts an EncryptedPrivateKeyInfo (RFC 5958).</summary>
/// <remarks>The system's OpenSSL comes first, because .NET knows neither Ed25519 keys nor scrypt. .NET serves the systems without OpenSSL,
/// and the old ciphers that OpenSSL 3 has switched off.</remarks>
public static unsafe partial class EncryptedPkcs8
{
    public const string PemLabel = "ENCRYPTED PRIVATE KEY";

    private const string Crypto = OpenSslLibrary.Crypto;

    /// <returns>The key in plain PKCS#8; null for a wrong password, a damaged key, or a cipher that this system lacks.</returns>
    public static byte[]? Decrypt(ReadOnlySpan<byte> der, ReadOnlySpan<byte> password) =>
        (OpenSslLibrary.HasCrypto ? DecryptWithOpenSsl(der, password) : null)
        ?? DecryptWithFramework(RSA.Create, der, password)
        ?? DecryptWithFramework(ECDsa.Create, der, password);

    private static byte[]? DecryptWithFramework(Func<AsymmetricAlgorithm> create, ReadOnlySpan<byte> der, ReadOnlySpan<byte> password)
    {
        using AsymmetricAlgorithm key = create();
        try
        {
            key.ImportEncryptedPkcs8PrivateKey(Encoding.UTF8.GetString(password), der, out _);
            return key.ExportPkcs8PrivateKey();
        }
        catch (Exception failure) when (failure is CryptographicException or NotSupportedException or ArgumentException)
        {
            return null;
        }
    }

    private static byte[]? DecryptWithOpenSsl(ReadOnlySpan<byte> der, ReadOnlySpan<byte> password)
    {
        nint encrypted = Parse(der), plain = encrypted == 0 ? 0 : PKCS8_decrypt(encrypted, password, password.Length);
        try
        {
            return plain == 0 ? null : Encode(plain);
        }
        finally
        {
            PKCS8_PRIV_KEY_INFO_free(plain);
            X509_SIG_free(encrypted);
            ERR_clear_error(); // TLS on this thread would take the error for its own.
        }
    }

    private static nint Parse(ReadOnlySpan<byte> der)
    {
        fixed (byte* start = der)
        {
            byte* next = start;
            return d2i_X509_SIG(0, &next, der.Length);
        }
    }

    private static byte[]? Encode(nint keyInfo)
    {
        if (i2d_PKCS8_PRIV_KEY_INFO(keyInfo, null) is not (> 0 and var length))
            return null;
        byte[] der = new byte[length];
        fixed (byte* start = der)
        {
            byte* next = start;
            return i2d_PKCS8_PRIV_KEY_INFO(keyInfo, &next) == length ? der : null;
        }
    }

    /// <summary>OpenSSL's type for an encrypted key is X509_SIG.</summary>
    [LibraryImport(Crypto)]
    private static partial nint d2i_X509_SIG(nint reuse, byte** next, nint length);

    [LibraryImport(Crypto)]
    private static partial void X509_SIG_free(nint encrypted);

    [LibraryImport(Crypto)]
    private static partial nint PKCS8_decrypt(nint encrypted, ReadOnlySpan<byte> password, int length);

    [LibraryImport(Crypto)]
    private static partial int i2d_PKCS8_PRIV_KEY_INFO(nint keyInfo, byte** next);

    [LibraryImport(Crypto)]
    private static partial void PKCS8_PRIV_KEY_INFO_free(nint keyInfo);

    [LibraryImport(Crypto)]
    private static partial void ERR_clear_error();
}
