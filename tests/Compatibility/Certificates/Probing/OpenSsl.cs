using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Certificates.Probing;

/// <summary>The system's OpenSSL 3. It signs with keys that .NET lacks, and sends a chain without looking at it.</summary>
internal static unsafe partial class OpenSsl
{
    private const string Crypto = "libcrypto.so.3", Ssl = "libssl.so.3";

    public static nint ReadKey(byte[] pkcs8)
    {
        fixed (byte* start = pkcs8)
        {
            byte* cursor = start;
            nint key = d2i_AutoPrivateKey(0, &cursor, pkcs8.Length);
            return key != 0 ? key : throw new CryptographicException("OpenSSL cannot read the key");
        }
    }

    /// <returns>0 if OpenSSL cannot read it.</returns>
    public static nint ReadCertificate(byte[] der)
    {
        fixed (byte* start = der)
        {
            byte* cursor = start;
            return d2i_X509(0, &cursor, der.Length);
        }
    }

    public static bool Reads(byte[] der)
    {
        nint certificate = ReadCertificate(der);
        X509_free(certificate);
        ERR_clear_error(); // .NET reads the same queue.
        return certificate != 0;
    }

    public static byte[] WriteCertificate(nint certificate) => Write(certificate, &i2d_X509);

    public static RSAParameters NewRsaKey(int bits)
    {
        nint context = EVP_PKEY_CTX_new_from_name(0, "RSA", 0);
        Require(EVP_PKEY_keygen_init(context));
        Require(EVP_PKEY_CTX_ctrl_str(context, "rsa_keygen_bits", $"{bits}"));
        Require(EVP_PKEY_keygen(context, out nint key));
        using var rsa = RSA.Create();
        rsa.ImportRSAPrivateKey(Write(key, &i2d_PrivateKey), out _);
        return rsa.ExportParameters(includePrivateParameters: true);
    }

    public static byte[] RawPublicKey(nint key)
    {
        byte[] bytes = new byte[64];
        nint length = bytes.Length;
        Require(EVP_PKEY_get_raw_public_key(key, bytes, ref length));
        return bytes[..(int)length];
    }

    /// <param name="hash">Null for Edwards curves.</param>
    /// <param name="salt">The bytes of salt for PSS; null for another padding.</param>
    public static byte[] Sign(nint key, string? hash, int? salt, byte[] data)
    {
        nint context = EVP_MD_CTX_new();
        Require(EVP_DigestSignInit_ex(context, out nint options, hash, 0, 0, key, 0));
        if (salt is not null)
        {
            Require(EVP_PKEY_CTX_ctrl_str(options, "rsa_padding_mode", "pss"));
            Require(EVP_PKEY_CTX_ctrl_str(options, "rsa_pss_saltlen", $"{salt}"));
        }
        byte[] signature = new byte[1024];
        nint length = signature.Length;
        Require(EVP_DigestSign(context, signature, ref length, data, data.Length));
        EVP_MD_CTX_free(context);
        return signature[..(int)length];
    }

    public static void Require(long result)
    {
        if (result <= 0)
            throw new CryptographicException("a call of OpenSSL failed");
    }

    private static byte[] Write(nint value, delegate*<nint, byte**, int> encode)
    {
        byte[] der = new byte[encode(value, null)];
        fixed (byte* start = der)
        {
            byte* cursor = start;
            Require(encode(value, &cursor));
        }
        return der;
    }

    [LibraryImport(Crypto)]
    public static partial void X509_free(nint certificate);

    [LibraryImport(Crypto)]
    public static partial int OPENSSL_sk_num(nint stack);

    [LibraryImport(Crypto)]
    public static partial nint OPENSSL_sk_value(nint stack, int index);

    [LibraryImport(Crypto)]
    public static partial void ERR_clear_error();

    [LibraryImport(Ssl)]
    public static partial nint TLS_method();

    [LibraryImport(Ssl)]
    public static partial nint SSL_CTX_new(nint method);

    [LibraryImport(Ssl)]
    public static partial void SSL_CTX_set_security_level(nint context, int level);

    [LibraryImport(Ssl, StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint SSL_CTX_ctrl(nint context, int command, nint number, string? text);

    [LibraryImport(Ssl)]
    public static partial void SSL_CTX_set_cert_verify_callback(nint context, delegate* unmanaged<nint, nint, int> verify, nint argument);

    [LibraryImport(Ssl)]
    public static partial void SSL_CTX_set_alpn_select_cb(
        nint context, delegate* unmanaged<nint, byte**, byte*, byte*, uint, nint, int> select, nint argument);

    [LibraryImport(Ssl)]
    public static partial nint SSL_new(nint context);

    [LibraryImport(Ssl)]
    public static partial void SSL_free(nint ssl);

    [LibraryImport(Ssl)]
    public static partial nint SSL_ctrl(nint ssl, int command, nint number, nint pointer);

    [LibraryImport(Ssl)]
    public static partial int SSL_set_fd(nint ssl, int socket);

    [LibraryImport(Ssl)]
    public static partial int SSL_set_num_tickets(nint ssl, nint count);

    [LibraryImport(Ssl)]
    public static partial int SSL_set_alpn_protos(nint ssl, ReadOnlySpan<byte> protocols, int length);

    [LibraryImport(Ssl)]
    public static partial void SSL_set_verify(nint ssl, int mode, nint callback);

    [LibraryImport(Ssl)]
    public static partial int SSL_use_certificate(nint ssl, nint certificate);

    [LibraryImport(Ssl)]
    public static partial int SSL_use_PrivateKey(nint ssl, nint key);

    [LibraryImport(Ssl)]
    public static partial int SSL_connect(nint ssl);

    [LibraryImport(Ssl)]
    public static partial int SSL_accept(nint ssl);

    [LibraryImport(Ssl)]
    public static partial int SSL_get_error(nint ssl, int result);

    [LibraryImport(Ssl)]
    public static partial int SSL_read(nint ssl, Span<byte> buffer, int length);

    [LibraryImport(Ssl)]
    public static partial int SSL_write(nint ssl, ReadOnlySpan<byte> buffer, int length);

    [LibraryImport(Ssl)]
    public static partial nint SSL_get0_peer_certificate(nint ssl);

    [LibraryImport(Ssl)]
    public static partial nint SSL_get_peer_cert_chain(nint ssl);

    [LibraryImport(Crypto)]
    private static partial nint d2i_AutoPrivateKey(nint reuse, byte** cursor, nint length);

    [LibraryImport(Crypto)]
    private static partial nint d2i_X509(nint reuse, byte** cursor, nint length);

    [LibraryImport(Crypto)]
    private static partial int i2d_X509(nint certificate, byte** cursor);

    [LibraryImport(Crypto)]
    private static partial int i2d_PrivateKey(nint key, byte** cursor);

    [LibraryImport(Crypto, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint EVP_PKEY_CTX_new_from_name(nint library, string name, nint properties);

    [LibraryImport(Crypto, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int EVP_PKEY_CTX_ctrl_str(nint context, string name, string value);

    [LibraryImport(Crypto)]
    private static partial int EVP_PKEY_keygen_init(nint context);

    [LibraryImport(Crypto)]
    private static partial int EVP_PKEY_keygen(nint context, out nint key);

    [LibraryImport(Crypto)]
    private static partial int EVP_PKEY_get_raw_public_key(nint key, Span<byte> bytes, ref nint length);

    [LibraryImport(Crypto)]
    private static partial nint EVP_MD_CTX_new();

    [LibraryImport(Crypto)]
    private static partial void EVP_MD_CTX_free(nint context);

    [LibraryImport(Crypto, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int EVP_DigestSignInit_ex(
        nint context, out nint options, string? hash, nint library, nint properties, nint key, nint parameters);

    [LibraryImport(Crypto)]
    private static partial int EVP_DigestSign(nint context, Span<byte> signature, ref nint length, ReadOnlySpan<byte> data, nint bytes);
}
