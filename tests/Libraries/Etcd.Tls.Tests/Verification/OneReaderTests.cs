using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;

namespace Etcd.Tls.Tests.Verification;

/// <summary>What a certificate decides comes from the fields that the verifier has checked.</summary>
public sealed class OneReaderTests : IDisposable
{
    private readonly CertificateMaker _maker = new();

    [Theory]
    [InlineData("store.team.example", "store.team.example", true)]
    [InlineData("*.team.example", "store.team.example", true)]
    [InlineData("10.0.0.1", "10.0.0.1", true)]
    [InlineData("store.team.example", "other.team.example", false)]
    [InlineData("store.company.example", "store.company.example", false)]
    [InlineData("127.0.0.1", "127.0.0.1", false)]
    public void CommonName_OfABucket_CountsOnlyWithinTheConstraints(string name, string host, bool isAccepted)
    {
        X509Certificate2 root = _maker.Root("team", traits: new Traits { IsAuthority = true, Permitted = ["team.example", "10.0.0.0/8"] });
        X509Certificate2 leaf = _maker.Make(new Traits { Subject = name, Hosts = [] }, root);

        Assert.Equal(isAccepted, Verify(leaf, root, host, acceptsCommonName: true).Refusal is null);
        Assert.NotNull(Verify(leaf, root, host).Refusal);
    }

    [Fact]
    public void MappedAddress_IsExcludedAsTheIPv4AddressThatItCountsFor()
    {
        X509Certificate2 root = _maker.Root("team", traits: new Traits { IsAuthority = true, Permitted = [], Excluded = ["10.0.0.0/8"] });
        var names = new X509Extension(AlternativeName.Oid, [0x30, 18, 0x87, 16, .. new byte[10], 0xFF, 0xFF, 10, 0, 0, 1], critical: false);
        X509Certificate2 leaf = _maker.Make(new Traits { Hosts = [], MoreExtensions = [names] }, root);

        Assert.EndsWith(
            "is excluded by constraint \"10.0.0.0/8\"", Verify(leaf, root, "10.0.0.1").Refusal?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void FrameworksObject_CarriesTheVerifiedFields()
    {
        X509Certificate2 root = _maker.Root("root");
        CertificateFields verified = Verify(_maker.Make(new Traits(), root), root, "localhost").Links![0];

        using X509Certificate2 carrier = verified.Load();

        Assert.Same(verified.Names, CertificateNames.Of(carrier));
    }

    [Fact]
    public void Certificate_ThatOnlyTheFrameworkReads_HasNoNames()
    {
        X509Certificate2 leaf = _maker.Make(
            new Traits { Subject = "root", MoreExtensions = [PolicyExtensions.Policies("1.2.3", "1.2.3")] }, _maker.Root("ca"));

        Assert.Empty(CertificateNames.Of(leaf).CommonName);
        Assert.Empty(CertificateNames.Of(leaf).Alternative);
    }

    public void Dispose() => _maker.Dispose();

    private static ChainVerdict Verify(X509Certificate2 leaf, X509Certificate2 root, string host, bool acceptsCommonName = false) =>
        ChainVerifier.Verify(
            leaf.RawData, new CertificatePool(Array.Empty<X509Certificate2>()), new CertificatePool((X509Certificate2[])[root]),
            ChainVerifier.ServerUsage, host, DateTime.UtcNow, acceptsCommonName);
}
