using System.Security.Cryptography;
using System.Text;
using Etcd.Certificates.Files;
using Etcd.TestKit;
using Etcd.Tls.Material;

namespace Etcd.Tls.Tests;

/// <summary>PEM files that <c>cat</c> has joined, also without a line break between them.</summary>
public sealed class JoinedBlockTests : IDisposable
{
    private readonly TestPki _pki = new();

    private string First => File.ReadAllText(_pki.CaFile).TrimEnd();

    private string Joined => First + File.ReadAllText(_pki.Issue().Cert);

    [Fact]
    public void Client_ReadsBoth() => Assert.Equal(2, CertificateFiles.ReadTrusted(PemFile.OfClient("--cacert", "ca.pem", Joined)).Count);

    [Fact]
    public void Server_NamesTheLine()
    {
        var file = new PemFile("--trusted-ca-file", "ca.pem", Joined);

        string cause = Assert.Throws<UnusableFileException>(() => CertificateFiles.ReadTrusted(file)).Cause;

        Assert.Contains($"on line {First.Split('\n').Length}: put a line break before -----BEGIN", cause, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\n")]
    [InlineData("")]
    public void RevocationLists_InOneFile_AllCount(string between)
    {
        string Pem(string serial) => PemEncoding.WriteString("X509 CRL", File.ReadAllBytes(_pki.Revoke($"{serial}.crl", serial)));

        RevocationList list = RevocationList.Parse(Encoding.ASCII.GetBytes(Pem("01") + between + Pem("02")));

        Assert.NotNull(list.Problem(1));
        Assert.NotNull(list.Problem(2));
    }

    public void Dispose() => _pki.Dispose();
}
