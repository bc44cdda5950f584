using System.Buffers.Text;
using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Cryptography;
using Etcd.Foundation.Files;

namespace Etcd.Certificates.Reading;

/// <summary>Reads certificates from PEM text or DER bytes.</summary>
public static class CertificateReader
{
    /// <summary>Reads a text that holds exactly one PEM object, a certificate.</summary>
    /// <exception cref="PkiException">1002 no PEM, 1003 no certificate in it or more than one object.</exception>
    public static X509Certificate2 ReadOne(ReadOnlySpan<char> pem)
    {
        if (!PemItem.TryRead(pem, out PemItem? block, out ReadOnlySpan<char> rest))
            throw NoneIn(pem);
        X509Certificate2 certificate = Load(block);
        if (rest.Trim().IsEmpty)
            return certificate;
        certificate.Dispose();
        throw new PkiException(
            PkiErrorCategory.Certificate,
            PkiReason.ParseFailed,
            "the PEM file should contain only one object",
            "cut the file down to the one certificate that is meant");
    }

    /// <summary>Reads every certificate of a PEM text; text between the blocks is skipped.</summary>
    /// <exception cref="PkiException">1002 if there is none, 1003 if one is broken.</exception>
    public static IReadOnlyList<X509Certificate2> ReadAll(ReadOnlySpan<char> pem) =>
        FindAll(pem) is [_, ..] certificates ? certificates : throw NoneIn(pem);

    /// <summary>As <see cref="ReadAll"/>, but there may be none.</summary>
    public static X509Certificate2[] FindAll(ReadOnlySpan<char> pem) =>
        [.. PemItem.ReadAll(pem).Where(IsCertificate).Select(Load)];

    /// <summary>Reads one certificate and looks at every part of it that we use: the framework would find damage only when asked.</summary>
    /// <exception cref="PkiException">1003: the bytes are not a certificate, or a part of it is broken.</exception>
    public static X509Certificate2 ReadDer(ReadOnlySpan<byte> der) =>
        CertificateFiles.TryLoadForIssuing(der, out X509Certificate2? certificate)
            ? certificate
            : throw new PkiException(PkiErrorCategory.Certificate, PkiReason.ParseFailed);

    /// <summary>Reads certificates in PEM, base64 or DER form, also the ones of a PKCS#7 or PKCS#12 container.</summary>
    /// <param name="bytes">The file.</param>
    /// <param name="password">Opens a PKCS#12 container.</param>
    /// <exception cref="PkiException">1002: nothing of that kind.</exception>
    public static IReadOnlyList<X509Certificate2> ReadAny(byte[] bytes, string? password)
    {
        string text = TextFile.DecodePem(bytes);
        if (text.Contains("-----BEGIN ", StringComparison.Ordinal))
        {
            // Microsoft's CA writes PKCS#7 under the label CERTIFICATE, so the bytes decide.
            X509Certificate2[] found = [.. PemItem.ReadAll(text).SelectMany(static block =>
                TryReadSignedData(block.Bytes) ?? (IsCertificate(block) ? [Load(block)] : []))];
            return found.Length > 0 ? found : throw NoneIn(text);
        }
        // Some web pages of CAs show only what stands between BEGIN and END.
        if (Base64.IsValid(text, out int length) && length > 0)
            bytes = Convert.FromBase64String(text);
        if (TryReadSignedData(bytes) is { } contained)
            return contained;
        try
        {
            switch (bytes.Length == 0 ? X509ContentType.Unknown : X509Certificate2.GetCertContentType(bytes))
            {
                case X509ContentType.Cert:
                    return [ReadDer(bytes)];
                case X509ContentType.Pkcs12:
                    return [.. X509CertificateLoader.LoadPkcs12Collection(bytes, password).Select(static certificate => ReadDer(certificate.RawData))];
            }
        }
        catch (Exception error) when (error is CryptographicException or PkiException)
        {
            // Damaged, or not a certificate at all: one error covers both.
        }
        throw new PkiException(PkiErrorCategory.Certificate, PkiReason.DecodeFailed);
    }

    private static PkiException NoneIn(ReadOnlySpan<char> pem)
    {
        var error = new PkiException(PkiErrorCategory.Certificate, PkiReason.DecodeFailed);
        return PemItem.DescribeJoined(pem) is { } joined ? error.WithFix($"the file {joined}: {PemItem.JoinedFix}") : error;
    }

    private static bool IsCertificate(PemItem block) => block.Label.EndsWith("CERTIFICATE", StringComparison.Ordinal);

    /// <summary>The certificates of a PKCS#7 container (RFC 2315 §9.1); null if the bytes are not one.</summary>
    private static List<X509Certificate2>? TryReadSignedData(byte[] der)
    {
        try
        {
            var certificates = new List<X509Certificate2>();
            AsnReader container = new AsnReader(der, AsnEncodingRules.BER).ReadSequence();
            container.ReadObjectIdentifier();
            AsnReader signedData = container.ReadSequence(new Asn1Tag(TagClass.ContextSpecific, 0)).ReadSequence();
            signedData.ReadInteger();
            signedData.ReadSetOf(skipSortOrderValidation: true);
            signedData.ReadSequence();
            AsnReader set = signedData.ReadSetOf(skipSortOrderValidation: true, new Asn1Tag(TagClass.ContextSpecific, 0));
            while (set.HasData)
                certificates.Add(ReadDer(set.ReadEncodedValue().Span));
            return certificates;
        }
        catch (Exception error) when (error is AsnContentException or PkiException)
        {
            return null;
        }
    }

    private static X509Certificate2 Load(PemItem block)
    {
        try
        {
            return ReadDer(block.Bytes);
        }
        catch (PkiException error)
        {
            throw error.WithFix($"the PEM block {block.Label} does not hold a certificate");
        }
    }
}
