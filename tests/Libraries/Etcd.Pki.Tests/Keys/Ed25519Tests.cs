using Etcd.Certificates.Errors;
using Etcd.Certificates.Keys;
using Etcd.Cryptography;
using Etcd.Pki.Cluster;
using Etcd.Pki.Requests;
using Etcd.Pki.Text;
using Etcd.TestKit;

namespace Etcd.Pki.Tests.Keys;

public sealed class Ed25519Tests
{
    private static readonly KeySpec s_kind = new("ed25519", 0);

    [Fact, SystemTest]
    public void SetUp_IsAcceptedByOpenSsl()
    {
        using var folder = new TempDirectory();
        var plan = new ClusterPlan { Members = ClusterMember.ParseList("a=10.0.0.1"), Directory = folder.Path, Key = s_kind };
        var setup = new ClusterSetup(TimeProvider.System, PkiLog.Silent);
        setup.Apply(plan);
        Assert.All(setup.Apply(plan), static action => Assert.Equal(SetupOutcome.Kept, action.Outcome));
        string openssl = RealTool.Require("openssl", "openssl"), ca = folder.Combine("ca/ca.pem");
        RealTool.Run(openssl, ["verify", "-CAfile", ca, folder.Combine("a/ssl/server.pem")]).Succeeded();
        Assert.Contains("verify OK", RealTool.Run(
            openssl, ["crl", "-noout", "-CAfile", ca, "-in", folder.Combine("a/ssl/revoked.crl")]).Error, StringComparison.Ordinal);
        Assert.Contains("ED25519", RealTool.Run(openssl, ["pkey", "-text", "-in", folder.Combine("a/ssl/server-key.pem")]).Output,
            StringComparison.Ordinal);
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public void Key_UnderCfsslsLabel_IsRead()
    {
        using PrivateKey key = PrivateKey.Generate(s_kind);
        using PrivateKey read = PrivateKeyReader.Read(key.ToPem().Replace("PRIVATE KEY", "Ed25519 PRIVATE KEY", StringComparison.Ordinal));
        Assert.Equal(key.ExportPublicKey(), read.ExportPublicKey());
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public void Request_WithAWrongSignature_IsRejected()
    {
        using PrivateKey key = PrivateKey.Generate(s_kind);
        byte[] der = PemItem.ReadAll(CsrBuilder.Create(new RequestSpec { CommonName = "x" }, key, PkiLog.Silent))[0].Bytes;
        CsrReader.ReadDer(der, isSignatureChecked: true);
        der[^1] ^= 1;
        Assert.Throws<PkiException>(() => CsrReader.ReadDer(der, isSignatureChecked: true));
    }
}
