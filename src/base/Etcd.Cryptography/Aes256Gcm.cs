using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Cryptography;

/// <summary>The platform's AES-256-GCM with one key, for many small messages. One thread at a time.</summary>
/// <remarks>On Linux <see cref="AesGcm"/> clears OpenSSL's error queue five times for each message, which takes twice as long as decrypting
/// 300 bytes. So where there is OpenSSL 3, this makes the same calls itself.</remarks>
public sealed unsafe partial class Aes256Gcm : IDisposable
{
    public const int KeyBytes = 32, NonceBytes = 12, TagBytes = 16;

    private const int GetTag = 0x10, SetTag = 0x11; // EVP_CTRL_AEAD_…

    private readonly ContextHandle? _context;
    private readonly AesGcm? _framework;

    public Aes256Gcm(ReadOnlySpan<byte> key)
        : this(key, OpenSslLibrary.HasCrypto3)
    {
    }

    internal Aes256Gcm(ReadOnlySpan<byte> key, bool callsOpenSsl)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(key.Length, KeyBytes);
        if (!callsOpenSsl)
        {
            _framework = new AesGcm(key, TagBytes);
            return;
        }
        _context = EVP_CIPHER_CTX_new();
        Require(!_context.IsInvalid);
        // The key has the length that the cipher reads.
        fixed (byte* keyBytes = key)
            Require(EVP_CipherInit_ex(_context.DangerousGetHandle(), EVP_aes_256_gcm(), 0, keyBytes, null, 0) == 1);
    }

    /// <param name="ciphertext">As long as the plain text. It may be the same memory.</param>
    public void Encrypt(
        ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> plain, Span<byte> ciphertext, Span<byte> tag, ReadOnlySpan<byte> associated)
    {
        if (_framework is not null)
        {
            _framework.Encrypt(nonce, plain, ciphertext, tag, associated);
            return;
        }
        nint context = Transform(encrypts: 1, nonce, plain, ciphertext, tag.Length, associated);
        // Transform has checked the tag's length, and the last step of GCM writes nothing.
        fixed (byte* tagBytes = tag)
            Require(EVP_CipherFinal_ex(context, tagBytes, out _) == 1 && EVP_CIPHER_CTX_ctrl(context, GetTag, TagBytes, tagBytes) == 1);
        GC.KeepAlive(_context);
    }

    /// <returns>False if the tag does not match. The plain text is zeros then.</returns>
    public bool TryDecrypt(
        ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> ciphertext, ReadOnlySpan<byte> tag, Span<byte> plain, ReadOnlySpan<byte> associated)
    {
        if (_framework is not null)
            return TryDecryptWithFramework(nonce, ciphertext, tag, plain, associated);
        nint context = Transform(encrypts: 0, nonce, ciphertext, plain, tag.Length, associated);
        // As in Encrypt.
        fixed (byte* tagBytes = tag)
            Require(EVP_CIPHER_CTX_ctrl(context, SetTag, TagBytes, tagBytes) == 1);
        byte unused;
        bool isAuthentic = EVP_CipherFinal_ex(context, &unused, out _) == 1;
        GC.KeepAlive(_context);
        if (isAuthentic)
            return true;
        ERR_clear_error();
        plain.Clear();
        return false;
    }

    public void Dispose()
    {
        _context?.Dispose();
        _framework?.Dispose();
    }

    private static void Require(bool hasSucceeded)
    {
        if (hasSucceeded)
            return;
        ERR_clear_error(); // TLS on this thread would take it for its own.
        throw new CryptographicException("OpenSSL failed in AES-256-GCM");
    }

    private nint Transform(
        int encrypts, ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> input, Span<byte> output, int tagBytes, ReadOnlySpan<byte> associated)
    {
        if (nonce.Length != NonceBytes || tagBytes != TagBytes || output.Length != input.Length)
            throw new ArgumentException("a nonce, tag or buffer has the wrong length");
        ObjectDisposedException.ThrowIf(_context!.IsClosed, this);
        nint context = _context.DangerousGetHandle();
        // OpenSSL reads and writes the lengths that were just checked. A null input would mean "finish" to it.
        fixed (byte* nonceBytes = nonce, inputBytes = input, outputBytes = output, associatedBytes = associated)
        {
            Require(EVP_CipherInit_ex(context, 0, 0, null, nonceBytes, encrypts) == 1);
            Require(associated.IsEmpty || EVP_CipherUpdate(context, null, out _, associatedBytes, associated.Length) == 1);
            Require(input.IsEmpty || EVP_CipherUpdate(context, outputBytes, out _, inputBytes, input.Length) == 1);
        }
        return context;
    }

    private bool TryDecryptWithFramework(
        ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> ciphertext, ReadOnlySpan<byte> tag, Span<byte> plain, ReadOnlySpan<byte> associated)
    {
        try
        {
            _framework!.Decrypt(nonce, ciphertext, tag, plain, associated);
            return true;
        }
        catch (AuthenticationTagMismatchException)
        {
            return false;
        }
    }

    [LibraryImport(OpenSslLibrary.Crypto3)]
    private static partial ContextHandle EVP_CIPHER_CTX_new();

    [LibraryImport(OpenSslLibrary.Crypto3)]
    private static partial void EVP_CIPHER_CTX_free(nint context);

    [LibraryImport(OpenSslLibrary.Crypto3)]
    private static partial nint EVP_aes_256_gcm();

    [LibraryImport(OpenSslLibrary.Crypto3)]
    private static partial int EVP_CipherInit_ex(nint context, nint cipher, nint engine, byte* key, byte* nonce, int encrypts);

    [LibraryImport(OpenSslLibrary.Crypto3)]
    private static partial int EVP_CipherUpdate(nint context, byte* output, out int outputBytes, byte* input, int inputBytes);

    [LibraryImport(OpenSslLibrary.Crypto3)]
    private static partial int EVP_CipherFinal_ex(nint context, byte* output, out int outputBytes);

    [LibraryImport(OpenSslLibrary.Crypto3)]
    private static partial int EVP_CIPHER_CTX_ctrl(nint context, int command, int bytes, byte* data);

    [LibraryImport(OpenSslLibrary.Crypto3)]
    private static partial void ERR_clear_error();

    private sealed class ContextHandle() : SafeHandleZeroOrMinusOneIsInvalid(ownsHandle: true)
    {
        protected override bool ReleaseHandle()
        {
            EVP_CIPHER_CTX_free(handle);
            return true;
        }
    }
}
