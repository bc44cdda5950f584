using System.Net.Security;
using Etcd.Client.Connections;
using Etcd.TestKit;

namespace Etcd.Client.Tests;

public sealed class TlsFilesTests
{
    [Fact]
    public void Pair_ReplacedFileByFile_StaysInUseUntilTheNewOneIsComplete()
    {
        using var pki = new TestPki();
        TestPair pair = pki.Issue("old"), next = pki.Encrypt(pki.Issue("new"), "secret");
        var files = new TlsFiles(pki.CaFile, pair.Cert, pair.Key, pki.Write("passwords", "outdated"));
        string Shown()
        {
            var settings = new SslClientAuthenticationOptions();
            files.Refresh(settings);
            return settings.ClientCertificateContext!.TargetCertificate.Subject;
        }

        File.Copy(next.Cert, pair.Cert, overwrite: true);
        Assert.Equal("CN=old", Shown());
        File.Copy(next.Key, pair.Key, overwrite: true);
        Assert.Equal("CN=old", Shown());
        pki.Write("passwords", "secret");
        Assert.Equal("CN=new", Shown());
    }
}
