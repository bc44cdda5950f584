using Etcd.Cryptography.Certificates;
using Etcd.TestKit;

namespace Etcd.Tls.Tests;

/// <summary>Two certificates that <c>cat</c> has joined without a line break between them.</summary>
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

    public void Dispose() => _pki.Dispose();
}
