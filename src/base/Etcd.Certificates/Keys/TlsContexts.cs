using System.Collections.ObjectModel;
using System.Formats.Asn1;
using System.Net.Security;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Reading;
using Etcd.Cryptography;

namespace Etcd.Certificates.Keys;

/// <summary>Makes the framework's TLS show a chain as it is, with any key that we read (docs/adr/0035-any-chain-and-key-in-tls.md).
/// </summary>
/// <remarks>OpenSSL does the handshake, but the framework hands it only RSA keys, and ECDSA keys whose certificate has a usage for signing.
/// For any other key, the context is made for a stand-in with a throwaway key, and its two OpenSSL objects are exchanged before anybody
/// uses it. <see cref="SslStreamCertificateContext.TargetCertificate"/> stays the stand-in, which has the same subject and dates.</remarks>
public static class TlsContexts
{
    private const BindingFlags Internal = BindingFlags.Instance | BindingFlags.NonPublic;

    private static readonly Asn1Tag s_extensions = new(TagClass.ContextSpecific, 3);

    /// <param name="key">The certificate's own, as <see cref="PrivateKeys"/> reads it.</param>
    /// <exception cref="CryptographicException">This machine cannot use the key for TLS.</exception>
    public static SslStreamCertificateContext Create(
        X509Certificate2 certificate, IEnumerable<X509Certificate2> intermediates, AsymmetricAlgorithm key) =>
        Create(certificate, intermediates, key, TlsKeys.Shared);

    /// <param name="pair">A certificate that has its key, and has passed <see cref="TlsKeys.Prepare"/>.</param>
    public static SslStreamCertificateContext Create(X509Certificate2 pair) => WithChain(pair, []);

    /// <summary>Go ignores the key usage, but TLS 1.2 in other libraries demands this one.</summary>
    public static bool LacksUsageForSigning(X509Certificate2 certificate) =>
        CertificateFields.Of(certificate)?.Extensions.LacksDigitalSignature == true;

    internal static SslStreamCertificateContext Create(
        X509Certificate2 certificate, IEnumerable<X509Certificate2> intermediates, AsymmetricAlgorithm key, TlsKeys keys) => key switch
        {
            RSA rsa => WithChain(keys.Prepare(certificate.CopyWithPrivateKey(rsa)), intermediates),
            OpenSslKey own => WithStandIn(certificate, intermediates, own.TakeReference()),
            _ when OpenSslLibrary.HasCrypto && LacksUsageForSigning(certificate) =>
                WithStandIn(certificate, intermediates, OpenSslKey.LoadPrivate(key.ExportPkcs8PrivateKey())),
            _ => WithChain(keys.Prepare(WithEcKey(certificate, (ECDsa)key)), intermediates),
        };

    private static X509Certificate2 WithEcKey(X509Certificate2 certificate, ECDsa key)
    {
        try
        {
            return certificate.CopyWithPrivateKey(key);
        }
        catch (ArgumentException rejected) when (LacksUsageForSigning(certificate))
        {
            throw new CryptographicException(
                "belongs to a certificate whose field keyUsage lacks digitalSignature: issue it again with that usage", rejected);
        }
    }

    /// <summary>The framework's public way builds a chain of its own, and leaves out what does not fit into it.</summary>
    private static SslStreamCertificateContext WithChain(X509Certificate2 pair, IEnumerable<X509Certificate2> intermediates)
    {
        X509Certificate2[] copies = [.. intermediates.Select(static link => new X509Certificate2(link))];
        try
        {
            if (SystemCryptography.Current.SendsChainAsGiven)
                return NewContext(pair, copies.AsReadOnly(), trust: null);
        }
        catch (MissingMethodException)
        {
            // A later .NET under the client library. The chain that it builds serves most servers.
        }
        return SslStreamCertificateContext.Create(pair, [.. copies], offline: true);
    }

    /// <param name="key">An <c>EVP_PKEY</c>, whose reference passes to the context.</param>
    private static SslStreamCertificateContext WithStandIn(
        X509Certificate2 certificate, IEnumerable<X509Certificate2> intermediates, nint key)
    {
        SslStreamCertificateContext context = WithChain(StandInFor(certificate), intermediates);
        if (typeof(SslStreamCertificateContext).GetField("CertificateHandle", Internal)?.GetValue(context) is not SafeHandle shown
            || typeof(SslStreamCertificateContext).GetField("KeyHandle", Internal)?.GetValue(context) is not SafeEvpPKeyHandle signing
            || OpenSslLibrary.X509_up_ref(certificate.Handle) != 1)
        {
            OpenSslKey.EVP_PKEY_free(key);
            throw new CryptographicException(
                $"cannot be used for TLS with .NET {Environment.Version}: use an RSA key, or ECDSA for signing");
        }
        // Each handle owns one reference, before and after.
        OpenSslLibrary.X509_free(Exchange(shown, certificate.Handle));
        OpenSslKey.EVP_PKEY_free(Exchange(signing, key));
        GC.KeepAlive(certificate);
        return context;
    }

    private static nint Exchange(SafeHandle owner, nint value)
    {
        nint old = owner.DangerousGetHandle();
        Marshal.InitHandle(owner, value);
        return old;
    }

    /// <summary>The same certificate with another key, and without extensions. The framework does not mind the signature.</summary>
    private static X509Certificate2 StandInFor(X509Certificate2 certificate)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        byte[] realKey = certificate.PublicKey.ExportSubjectPublicKeyInfo();
        AsnReader whole = new AsnReader(certificate.RawData, AsnEncodingRules.BER).ReadSequence();
        var writer = new AsnWriter(AsnEncodingRules.BER);
        using (writer.PushSequence())
        {
            using (writer.PushSequence())
            {
                for (AsnReader fields = whole.ReadSequence(); fields.HasData && !fields.PeekTag().HasSameClassAndValue(s_extensions);)
                {
                    ReadOnlySpan<byte> field = fields.ReadEncodedValue().Span;
                    writer.WriteEncodedValue(field.SequenceEqual(realKey) ? key.ExportSubjectPublicKeyInfo() : field);
                }
            }
            while (whole.HasData)
                writer.WriteEncodedValue(whole.ReadEncodedValue().Span);
        }
        using var standIn = X509Certificate2.CreateFromPem(PemEncoding.WriteString("CERTIFICATE", writer.Encode()));
        return standIn.CopyWithPrivateKey(key);
    }

    [UnsafeAccessor(UnsafeAccessorKind.Constructor)]
    private static extern SslStreamCertificateContext NewContext(
        X509Certificate2 target, ReadOnlyCollection<X509Certificate2> intermediates, SslCertificateTrust? trust);
}
