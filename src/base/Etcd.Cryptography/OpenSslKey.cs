using System.Formats.Asn1;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Cryptography;

/// <summary>A key of an <see cref="OpenSslAlgorithm"/>, in the shape of the framework's keys. Thread-safe.</summary>
public sealed unsafe partial class OpenSslKey : AsymmetricAlgorithm
{
    private const string Crypto = OpenSslLibrary.Crypto;

    private readonly KeyHandle _handle;
    private readonly byte[]? _pkcs8;

    /// <param name="der">PKCS#8 or SubjectPublicKeyInfo.</param>
    private OpenSslKey(OpenSslAlgorithm algorithm, byte[] der, bool isPrivate)
    {
        (Algorithm, KeySizeValue, _pkcs8) = (algorithm, algorithm.Size, isPrivate ? der : null);
        _handle = Load(der, isPrivate);
        Require(!_handle.IsInvalid);
    }

    public OpenSslAlgorithm Algorithm { get; }

    /// <exception cref="UnsupportedKeyException">This machine lacks the algorithm.</exception>
    public static OpenSslKey Generate(OpenSslAlgorithm algorithm) =>
        FromPrivate(algorithm, algorithm.EncodeSeed(SecureRandom.GetBytes(OpenSslAlgorithm.SeedBytes)));

    /// <param name="info">SubjectPublicKeyInfo.</param>
    /// <exception cref="CryptographicException">The key is damaged, or this machine lacks the algorithm.</exception>
    public static OpenSslKey FromPublic(OpenSslAlgorithm algorithm, ReadOnlySpan<byte> info)
    {
        algorithm.RequireSupport();
        return new OpenSslKey(algorithm, info.ToArray(), isPrivate: false);
    }

    public override byte[] ExportPkcs8PrivateKey() => [.. _pkcs8 ?? throw new CryptographicException("the key is a public one")];

    public override byte[] ExportSubjectPublicKeyInfo()
    {
        byte[] info = new byte[Math.Max(i2d_PUBKEY(_handle, null), 1)];
        fixed (byte* start = info)
        {
            byte* next = start;
            Require(info.Length > 1 && i2d_PUBKEY(_handle, &next) == info.Length);
        }
        return info;
    }

    /// <exception cref="InvalidOperationException">The key is a public one.</exception>
    public byte[] Sign(ReadOnlySpan<byte> message)
    {
        if (_pkcs8 is null)
            throw new InvalidOperationException("a public key cannot sign");
        using ContextHandle context = EVP_MD_CTX_new();
        nuint length = 0;
        fixed (byte* text = message)
        {
            // The first call only asks for the length.
            Require(!context.IsInvalid && EVP_DigestSignInit(context, 0, 0, 0, _handle) == 1
                && EVP_DigestSign(context, null, ref length, text, (nuint)message.Length) == 1);
            byte[] signature = new byte[length];
            fixed (byte* bytes = signature)
                Require(EVP_DigestSign(context, bytes, ref length, text, (nuint)message.Length) == 1 && (int)length == signature.Length);
            return signature;
        }
    }

    public bool Verify(ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature)
    {
        using ContextHandle context = EVP_MD_CTX_new();
        Require(!context.IsInvalid && EVP_DigestVerifyInit(context, 0, 0, 0, _handle) == 1);
        fixed (byte* text = message, bytes = signature)
            return Succeeded(EVP_DigestVerify(context, bytes, (nuint)signature.Length, text, (nuint)message.Length) == 1);
    }

    public X509SignatureGenerator CreateSignatureGenerator() => new Generator(this);

    /// <param name="privateKey">The field of that name in PKCS#8.</param>
    /// <inheritdoc cref="FromPublic" path="/exception"/>
    internal static OpenSslKey FromPrivate(OpenSslAlgorithm algorithm, ReadOnlySpan<byte> privateKey)
    {
        algorithm.RequireSupport();
        return Import(algorithm, privateKey);
    }

    /// <summary>Only a trial tells what the machine's configuration of OpenSSL allows.</summary>
    internal static bool CanSign(OpenSslAlgorithm algorithm)
    {
        if (!OpenSslLibrary.HasCrypto)
            return false;
        try
        {
            using OpenSslKey key = Import(algorithm, algorithm.EncodeSeed(SecureRandom.GetBytes(OpenSslAlgorithm.SeedBytes)));
            return key.Verify("trial"u8, key.Sign("trial"u8));
        }
        catch (Exception missing) when (missing is CryptographicException or EntryPointNotFoundException)
        {
            return false;
        }
    }

    /// <summary>The <c>EVP_PKEY</c>, with a reference that the caller owns.</summary>
    internal nint TakeReference()
    {
        Require(EVP_PKEY_up_ref(_handle) == 1);
        return _handle.DangerousGetHandle();
    }

    /// <summary>Loads a key of any algorithm from PKCS#8.</summary>
    /// <returns>The <c>EVP_PKEY</c>, with a reference that the caller owns.</returns>
    internal static nint LoadPrivate(byte[] pkcs8)
    {
        using KeyHandle key = Load(pkcs8, isPrivate: true);
        return Succeeded(!key.IsInvalid && EVP_PKEY_up_ref(key) == 1)
            ? key.DangerousGetHandle()
            : throw new CryptographicException("OpenSSL refused the key");
    }

    protected override void Dispose(bool disposing)
    {
        _handle.Dispose();
        CryptographicOperations.ZeroMemory(_pkcs8);
        base.Dispose(disposing);
    }

    /// <summary>Writes the first version of PKCS#8, because older releases of OpenSSL reject the public key that the second adds.</summary>
    private static OpenSslKey Import(OpenSslAlgorithm algorithm, ReadOnlySpan<byte> privateKey)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            writer.WriteInteger(0);
            writer.WriteEncodedValue(algorithm.Identifier.Span);
            writer.WriteOctetString(privateKey);
        }
        return new OpenSslKey(algorithm, writer.Encode(), isPrivate: true);
    }

    private static KeyHandle Load(byte[] der, bool isPrivate)
    {
        fixed (byte* start = der)
        {
            byte* next = start;
            return isPrivate ? d2i_AutoPrivateKey(0, &next, der.Length) : d2i_PUBKEY(0, &next, der.Length);
        }
    }

    private static bool Succeeded(bool result)
    {
        if (!result)
            ERR_clear_error(); // TLS on this thread would take the error for its own.
        return result;
    }

    private void Require(bool done)
    {
        if (!Succeeded(done))
            throw new CryptographicException($"OpenSSL refused the {Algorithm.Name} key");
    }

    [LibraryImport(Crypto)]
    private static partial KeyHandle d2i_AutoPrivateKey(nint reuse, byte** next, nint length);

    [LibraryImport(Crypto)]
    private static partial KeyHandle d2i_PUBKEY(nint reuse, byte** next, nint length);

    [LibraryImport(Crypto)]
    private static partial int i2d_PUBKEY(KeyHandle key, byte** next);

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

    /// <summary>These algorithms sign the data itself, so the hash that is asked for does not matter.</summary>
    private sealed class Generator(OpenSslKey key) : X509SignatureGenerator
    {
        public override byte[] GetSignatureAlgorithmIdentifier(HashAlgorithmName hashAlgorithm) => key.Algorithm.Identifier.ToArray();

        public override byte[] SignData(byte[] data, HashAlgorithmName hashAlgorithm) => key.Sign(data);

        protected override PublicKey BuildPublicKey() => PublicKey.CreateFromSubjectPublicKeyInfo(key.ExportSubjectPublicKeyInfo(), out _);
    }
}
