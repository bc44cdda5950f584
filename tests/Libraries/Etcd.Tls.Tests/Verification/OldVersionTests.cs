using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Names;
using Etcd.Certificates.Verifying;

namespace Etcd.Tls.Tests.Verification;

/// <summary>A certificate that calls itself version 1 or 2 has no extensions for the verifier, so it has no names for anybody.</summary>
public sealed class OldVersionTests
{
    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 0)]
    [InlineData(3, 1)]
    public void AlternativeNames_CountOnlyInVersion3(byte version, int names)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=caller", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(AlternativeNames.FromHosts(["etcd.example"]).ToExtension(isCritical: false));
        using X509Certificate2 usual = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));

        using X509Certificate2 certificate = X509CertificateLoader.LoadCertificate(WithVersion(usual, version, key));

        Assert.Equal(names, AlternativeNames.Of(certificate).Dns.Count);
        Assert.Equal(names == 1, ChainVerifier.HostProblem(certificate.RawData, "etcd.example") is null);
        Assert.Equal("caller", CertificateNames.Of(certificate).CommonName);
    }

    private static byte[] WithVersion(X509Certificate2 certificate, byte version, ECDsa key)
    {
        AsnReader parts = new AsnReader(certificate.RawData, AsnEncodingRules.DER).ReadSequence();
        byte[] signed = parts.ReadEncodedValue().ToArray();
        ReadOnlySpan<byte> field = [0xa0, 3, 2, 1, 2];
        signed[signed.AsSpan().IndexOf(field) + field.Length - 1] = (byte)(version - 1);
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            writer.WriteEncodedValue(signed);
            writer.WriteEncodedValue(parts.ReadEncodedValue().Span);
            writer.WriteBitString(key.SignData(signed, HashAlgorithmName.SHA256, DSASignatureFormat.Rfc3279DerSequence));
        }
        return writer.Encode();
    }
}
