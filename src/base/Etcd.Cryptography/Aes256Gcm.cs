using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Cryptography;

/// <summary>The platform's AES-256-GCM with one key, for many small messages. One thread at a time.</summary>
/// <remarks>On Linux <see cref="AesGcm"/> clears OpenSSL's error queue five times for each message, which takes twice as long as decrypting
/// 300 bytes. So where there is OpenSSL 3, this calls its <see cref="GcmProvider"/>.</remarks>
public sealed class Aes256Gcm : IDisposable
{
    public const int KeyBytes = 32, NonceBytes = 12, TagBytes = 16;

    private readonly ContextHandle? _context;
    private readonly AesGcm? _framework;

    public Aes256Gcm(ReadOnlySpan<byte> key)
        : this(key, callsOpenSsl: GcmProvider.Instance is not null)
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
        _context = new ContextHandle();
        Require(!_context.IsInvalid && Provider.Begin(_context.DangerousGetHandle(), encrypts: false, key, nonce: default));
    }

    private static GcmProvider Provider => GcmProvider.Instance!;

    /// <param name="ciphertext">As long as the plain text. It may be the same memory.</param>
    public void Encrypt(
        ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> plain, Span<byte> ciphertext, Span<byte> tag, ReadOnlySpan<byte> associated)
    {
        if (_framework is not null)
        {
            _framework.Encrypt(nonce, plain, ciphertext, tag, associated);
            return;
        }
        nint context = Transform(encrypts: true, nonce, plain, ciphertext, tag.Length, associated);
        Require(Provider.Finish(context) && Provider.GetTag(context, tag));
        GC.KeepAlive(_context);
    }

    /// <returns>False if the tag does not match. The plain text is zeros then.</returns>
    public bool TryDecrypt(
        ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> ciphertext, ReadOnlySpan<byte> tag, Span<byte> plain, ReadOnlySpan<byte> associated)
    {
        if (_framework is not null)
            return TryDecryptWithFramework(nonce, ciphertext, tag, plain, associated);
        nint context = Transform(encrypts: false, nonce, ciphertext, plain, tag.Length, associated);
        Require(Provider.SetTag(context, tag));
        bool isAuthentic = Provider.Finish(context);
        GC.KeepAlive(_context);
        if (isAuthentic)
            return true;
        GcmProvider.ClearErrors();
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
        GcmProvider.ClearErrors(); // TLS on this thread would take it for its own.
        throw new CryptographicException("OpenSSL failed in AES-256-GCM");
    }

    private nint Transform(
        bool encrypts, ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> input, Span<byte> output, int tagBytes, ReadOnlySpan<byte> associated)
    {
        if (nonce.Length != NonceBytes || tagBytes != TagBytes || output.Length != input.Length)
            throw new ArgumentException("a nonce, tag or buffer has the wrong length");
        ObjectDisposedException.ThrowIf(_context!.IsClosed, this);
        nint context = _context.DangerousGetHandle();
        Require(Provider.Begin(context, encrypts, key: default, nonce)
            && Provider.Update(context, associated, output: default) && Provider.Update(context, input, output));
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

    private sealed class ContextHandle : SafeHandleZeroOrMinusOneIsInvalid
    {
        public ContextHandle()
            : base(ownsHandle: true) => SetHandle(Provider.NewContext());

        protected override bool ReleaseHandle()
        {
            Provider.FreeContext(handle);
            return true;
        }
    }
}
