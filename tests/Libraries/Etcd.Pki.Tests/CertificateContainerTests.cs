using System.Text;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Reading;
using Etcd.Cryptography;
using Etcd.TestKit;

namespace Etcd.Pki.Tests;

[SystemTest]
public sealed class CertificateContainerTests
{
    /// <param name="label">Null for base64 alone.</param>
    [Theory]
    [InlineData("PKCS7")]
    [InlineData("CMS")]
    [InlineData("PKCS #7 SIGNED DATA")]
    [InlineData("CERTIFICATE")]
    [InlineData(null)]
    public void Pkcs7_AsText_IsReadUnderAnyLabel(string? label)
    {
        using TestPki root = new("root"), middle = new("middle", root);
        string written = RealTool.Run(
            RealTool.Require("openssl", "openssl"), ["crl2pkcs7", "-nocrl", "-certfile", middle.CaFile, "-certfile", root.CaFile]).Output;
        byte[] der = PemItem.ReadAll(written).Single().Bytes;
        string text = label is null ? Convert.ToBase64String(der, Base64FormattingOptions.InsertLineBreaks)
            : PemItem.Write("X", der).Replace(" X-----", $" {label}-----", StringComparison.Ordinal);

        IEnumerable<string> subjects = CertificateReader.ReadAny(Encoding.ASCII.GetBytes(text.ReplaceLineEndings("\r\n")), password: null)
            .Select(static certificate => certificate.Subject);

        Assert.Equal(["CN=middle", "CN=root"], subjects);
        Assert.Throws<PkiException>(() => CertificateReader.ReadAny(Encoding.ASCII.GetBytes(text[..^100]), password: null));
    }
}
