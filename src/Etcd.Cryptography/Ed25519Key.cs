using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Cryptography;

/// <summary>An Ed25519 key (RFC 8032), which .NET does not offer: the system's OpenSSL does the work. Thread-safe.</summary>
public sealed unsafe partial class Ed25519Key : IDisposable
{
    /// <summary>Bytes of a private key (the seed) and of a public key.</summary>
    public const int KeyBytes = 32;

    public const int SignatureBytes = 64;

    private const string Crypto = OpenSslLibrary.Crypto;
    private const int TypeNumber = 1087; // EVP_PKEY_ED25519

    private static readonly Lazy<bool> s_isSupported = new(TrySign);

    private readonly KeyHandle _handle;

    private Ed25519Key(KeyHandle handle, bool isPrivate)
    {
        _handle = handle;
        IsPrivate = isPrivate;
    }

    public static bool IsSupported => s_isSupported.Value;

    /// <summary>Why <see cref="IsSupported"/> is false.</summary>
    public static string Unsupported => OpenSslLibrary.IsPresent ? SystemCryptography.Current.Ed25519Problem : OpenSslLibrary.Problem;

    /// <summary>Whether it can sign.</summary>
    public bool IsPrivate { get; }

    /// <exception cref="CryptographicException">Not 32 bytes, or this machine has no Ed25519.</exception>
    public static Ed25519Key FromPrivate(ReadOnlySpan<byte> seed)
    {
        RequireSupport();
        return FromSeed(seed);
    }

    /// <inheritdoc cref="FromPrivate"/>
    public static Ed25519Key FromPublic(ReadOnlySpan<byte> publicKey)
    {
        RequireSupport();
        fixed (byte* bytes = publicKey)
            return new Ed25519Key(Checked(EVP_PKEY_new_raw_public_key(TypeNumber, 0, bytes, (nuint)publicKey.Length)), isPrivate: false);
    }

    public byte[] ExportPublic()
    {
        byte[] key = new byte[KeyBytes];
        nuint length = KeyBytes;
        // The buffer is as long as OpenSSL is told, and every Ed25519 key fills it.
        fixed (byte* bytes = key)
            Require(EVP_PKEY_get_raw_public_key(_handle, bytes, ref length) == 1);
        return key;
    }

    /// <exception cref="InvalidOperationException">The key is a public one.</exception>
    public byte[] Sign(ReadOnlySpan<byte> message)
    {
        if (!IsPrivate)
            throw new InvalidOperationException("a public key cannot sign");
        using ContextHandle context = EVP_MD_CTX_new();
        Require(!context.IsInvalid && EVP_DigestSignInit(context, 0, 0, 0, _handle) == 1);
        byte[] signature = new byte[SignatureBytes];
        nuint length = SignatureBytes;
        fixed (byte* text = message, bytes = signature)
            Require(EVP_DigestSign(context, bytes, ref length, text, (nuint)message.Length) == 1 && length == SignatureBytes);
        return signature;
    }

    public bool Verify(ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature)
    {
        using ContextHandle context = EVP_MD_CTX_new();
        Require(!context.IsInvalid && EVP_DigestVerifyInit(context, 0, 0, 0, _handle) == 1);
        fixed (byte* text = message, bytes = signature)
            return EVP_DigestVerify(context, bytes, (nuint)signature.Length, text, (nuint)message.Length) == 1;
    }

    /// <summary>The <c>EVP_PKEY</c>, with a reference that the caller owns.</summary>
    internal nint TakeReference()
    {
        Require(EVP_PKEY_up_ref(_handle) == 1);
        return _handle.DangerousGetHandle();
    }

    public void Dispose() => _handle.Dispose();

    private static Ed25519Key FromSeed(ReadOnlySpan<byte> seed)
    {
        fixed (byte* bytes = seed)
            return new Ed25519Key(Checked(EVP_PKEY_new_raw_private_key(TypeNumber, 0, bytes, (nuint)seed.Length)), isPrivate: true);
    }

    /// <summary>Only a trial tells what the machine's configuration of OpenSSL allows.</summary>
    private static bool TrySign()
    {
        if (!OpenSslLibrary.HasCrypto)
            return false;
        try
        {
            using Ed25519Key key = FromSeed(SecureRandom.GetBytes(KeyBytes));
            return key.Verify("trial"u8, key.Sign("trial"u8));
        }
        catch (Exception missing) when (missing is CryptographicException or EntryPointNotFoundException)
        {
            ERR_clear_error();
            return false;
        }
    }

    private static void RequireSupport()
    {
        if (!IsSupported)
            throw new CryptographicException(SystemCryptography.Current.Ed25519KeyProblem);
    }

    private static KeyHandle Checked(KeyHandle handle)
    {
        Require(!handle.IsInvalid);
        return handle;
    }

    private static void Require(bool done)
    {
        if (!done)
            throw new CryptographicException("OpenSSL refused the Ed25519 key");
    }

    [LibraryImport(Crypto)]
    private static partial KeyHandle EVP_PKEY_new_raw_private_key(int type, nint engine, byte* key, nuint length);

    [LibraryImport(Crypto)]
    private static partial KeyHandle EVP_PKEY_new_raw_public_key(int type, nint engine, byte* key, nuint length);

    [LibraryImport(Crypto)]
    private static partial int EVP_PKEY_get_raw_public_key(KeyHandle key, byte* output, ref nuint length);

    [LibraryImport(Crypto)]
    private static partial int EVP_PKEY_up_ref(KeyHandle key);

    [LibraryImport(Crypto)]
    internal static partial void EVP_PKEY_free(nint key);

    [LibraryImport(Crypto)]
    private static partial ContextHandle EVP_MD_CTX_new();

    [LibraryImport(Crypto)]
    private static partial void EVP_MD_CTX_free(nint context);

    [LibraryImport(Crypto)]
    private static partial int EVP_DigestSignInit(ContextHandle context, nint keyContext, nint digest, nint engine, KeyHandle key);

    [LibraryImport(Crypto)]
    private static partial int EVP_DigestSign(ContextHandle context, byte* signature, ref nuint length, byte* message, nuint messageLength);

    [LibraryImport(Crypto)]
    private static partial int EVP_DigestVerifyInit(ContextHandle context, nint keyContext, nint digest, nint engine, KeyHandle key);

    [LibraryImport(Crypto)]
    private static partial int EVP_DigestVerify(ContextHandle context, byte* signature, nuint length, byte* message, nuint messageLength);

    [LibraryImport(Crypto)]
    private static partial void ERR_clear_error();

    private sealed class KeyHandle() : SafeHandleZeroOrMinusOneIsInvalid(ownsHandle: true)
    {
        protected override bool ReleaseHandle()
        {
            EVP_PKEY_free(handle);
            return true;
        }
    }

    private sealed class ContextHandle() : SafeHandleZeroOrMinusOneIsInvalid(ownsHandle: true)
    {
        protected override bool ReleaseHandle()
        {
            EVP_MD_CTX_free(handle);
            return true;
        }
    }
}
