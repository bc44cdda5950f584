using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Rotating;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Pki.Rotating;
using Etcd.Protocol.Certificates;
using Etcd.TestKit;
using Etcd.TestKit.Keys;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Hosting.Tests.Certificates;

/// <summary>Rotations under a company's root, without members. Setup's CompanyRootTests has the real signers and clients.</summary>
public sealed class HandoverTests
{
    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));

    private DateTimeOffset Now => _clock.GetUtcNow();

    [Theory]
    [InlineData(null)]
    [InlineData("CN=etcd")]
    [InlineData("OU=generation:1, SERIALNUMBER=42")]
    public void Rotations_WhateverSubjectComesBack_KeepTheirPlaceAndEveryBundle(string? subject)
    {
        ClusterAuthority authority = ClusterAuthority.Create(_clock);
        List<string> bundles = [authority.ClientBundle];
        for (int generation = 2; generation <= 4; generation++)
        {
            var company = new TestCompany(Now, $"CN=Root {generation}");
            authority = Finish(Accept(authority, csr => Sign(company, csr, subject) + authority.Current.Client.Company?.Root));
            authority = ClusterAuthority.Parse(authority.ToText());
            bundles.Add(authority.ClientBundle);
            Assert.Equal(
                (generation, CaKind.Listed, generation - 1),
                (authority.Current.Generation, authority.Current.Kind, authority.Bridge.Count));
            Assert.All([.. bundles, company.RootPem], bundle => Assert.Empty(Rejections(authority, bundle)));
        }
        Assert.Single(bundles.Select(static bundle => CaNames.LineageOf(CertificateReader.ReadAll(bundle)[0])).Distinct());

        _clock.Advance(TimeSpan.FromDays(400));
        Assert.All(bundles, bundle => Assert.Empty(Rejections(authority, bundle)));
        ClusterAuthority left = authority.Rotate(_clock);
        Assert.All(bundles, bundle => Assert.Empty(Rejections(left, bundle)));
    }

    [Fact]
    public void Format_Version4WithARenamedCa_IsReadAsItWas_AndItsFileStaysInTheFolder()
    {
        string text = File.ReadAllText(Path.Combine(Golden.Root, "rotation-v4-renamed.pem"));
        var authority = ClusterAuthority.Parse(text);
        Assert.Equal(
            ("CN=etcd", 2, CaKind.Listed), (authority.Current.Client.Subject, authority.Current.ClientGeneration, authority.Current.Kind));
        Assert.Equal((true, 1), (authority.Bridge.HasRoot, authority.Bridge.Count));

        using var folder = new TempDirectory();
        AuthorityFolder.Write(folder.Path, authority, ManagedFiles.Real);
        File.SetLastWriteTimeUtc(folder.Combine("ca.pem"), Now.UtcDateTime);
        AuthorityFolder.FinishWrite(folder.Path, authority, ManagedFiles.Real);
        Assert.Equal(
            (text, Now.UtcDateTime),
            (File.ReadAllText(folder.Combine("rotation.pem")), File.GetLastWriteTimeUtc(folder.Combine("ca.pem"))));
        File.Delete(folder.Combine("company.pem"));
        AuthorityFolder.FinishWrite(folder.Path, authority, ManagedFiles.Real);
        Assert.True(File.Exists(folder.Combine("company.pem")));
    }

    [Fact]
    public void NewRoot_StopsTheRotation_UnlessTheOldOneHasCrossSignedIt()
    {
        (TestCompany old, TestCompany next) = (new(Now), new(Now, "CN=New"));
        ClusterAuthority authority = Under(old);
        string link = CrossCertificates.Split(old.Sign(next.RequestPem, Now.AddDays(-1), Now.AddYears(5))).Leaf;

        Assert.Contains(
            "new root", Assert.Throws<PkiException>(() => Accept(authority, csr => Sign(next, csr))).Message, StringComparison.Ordinal);
        ClusterAuthority rotated = Finish(Accept(authority, csr => Sign(next, csr) + link));

        Assert.Equal(0, rotated.Bridge.Count);
        Assert.All([old.RootPem, next.RootPem, authority.ClientBundle], bundle => Assert.Empty(Rejections(rotated, bundle)));
    }

    [Fact]
    public void Certificate_ThatExpiresWhileTheRotationWaits_StopsItBeforeTheSwitch()
    {
        ClusterAuthority waiting = Accept(ClusterAuthority.Create(_clock), csr => Sign(new TestCompany(Now), csr));
        _clock.Advance(TimeSpan.FromDays(400));

        Assert.Contains("has expired", Assert.Throws<PkiException>(() => Finish(waiting)).Message, StringComparison.Ordinal);
        Assert.Empty(Rejections(Finish(waiting, new RotateRequest { SkipClients = true }), waiting.Current.Client.CertificatePem));
    }

    [Fact]
    public void RenewalsUnderOneRoot_SendNoLongerChain_AndKeepEveryBundleWhenTheRootEndsOrIsLeft()
    {
        var company = new TestCompany(Now);
        ClusterAuthority authority = Under(company);
        List<string> bundles = [authority.ClientBundle];
        for (int renewal = 1; renewal <= 10; renewal++)
        {
            authority = ClusterAuthority.Parse(Finish(Accept(authority, csr => Sign(company, csr))).ToText());
            bundles.Add(authority.ClientBundle);
            Ca ca = authority.Current.Client;
            Assert.Equal((0, ca.Company!.Intermediates), (authority.Bridge.Count, authority.Bridge.ChainOf(ca, ca.Company, Now)));
            Assert.All(bundles, bundle => Assert.Empty(Rejections(authority, bundle)));

            ClusterAuthority left = Finish(Move(authority, new RotateRequest { SelfSigned = true }));
            Assert.All(bundles.TakeLast(8), bundle => Assert.Empty(Rejections(left, bundle)));
            Assert.Equal((null, ""), (left.Bridge.Kept, left.Bridge.Spare));
        }

        _clock.Advance(TimeSpan.FromDays(400));
        Assert.All(bundles.TakeLast(8), bundle => Assert.Empty(Rejections(authority, bundle)));
    }

    [Fact]
    public void BundlesThatWorkOnlyThroughTheRoot_AreNamedWhenTheyAreCutOff()
    {
        var company = new TestCompany(Now, hasUsage: false);
        ClusterAuthority first = Under(company);

        ClusterAuthority renewing = Move(Move(Accept(first, csr => Sign(company, csr)), new RotateRequest()), new RotateRequest());

        Assert.Equal([ClientKind.StrictOpenSsl], Rejections(Finish(renewing), first.ClientBundle));
        Assert.Contains(
            new CompanySteps(new RotateRequest(), renewing, _clock).Notes(),
            static note => note.Contains("Python 3.13 or later that trust the earlier ca.pem", StringComparison.Ordinal));
    }

    [Fact]
    public void Format_Version4WithASpareCertificate_IsReadAsItWas_AlsoFromTheFolder()
    {
        string text = File.ReadAllText(Path.Combine(Golden.Root, "rotation-v4-spare.pem"));
        var authority = ClusterAuthority.Parse(text);
        Assert.True(authority.Current.Client.Is(CertificateReader.ReadOne(authority.Bridge.Spare)));

        using var folder = new TempDirectory();
        AuthorityFolder.Write(folder.Path, authority, ManagedFiles.Real);
        Assert.False(File.Exists(folder.Combine("rotation.pem")));
        Assert.Equal(text, AuthorityFolder.Read(folder.Path, ManagedFiles.Real).ToText());
    }

    [Fact]
    public void CrossSignedRoot_LetsNoClientOfTheCompanyIn()
    {
        var company = new TestCompany(Now);
        ClusterAuthority first = ClusterAuthority.Create(_clock), rotated = Finish(Accept(first, csr => Sign(company, csr)));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        string request = new CertificateRequest("CN=root", key, HashAlgorithmName.SHA256).CreateSigningRequestPem();

        CertificateRefusal? refusal = ChainVerifier.Verify(
            CertificateReader.ReadAll(Sign(company, request))[0].RawData,
            new CertificatePool(CertificateReader.ReadAll(rotated.Bridge.CrossSigned)),
            new CertificatePool(CertificateReader.ReadAll(first.MemberBundle)),
            ChainVerifier.ClientUsage, host: null, Now.UtcDateTime).Refusal;

        Assert.Equal(CertificateRule.Usage, refusal?.Rule);
    }

    [Fact]
    public void AdoptedCa_CrossSignsOnlyItsSuccessor_SoOpenSslNeedsMoreThanTheRoot()
    {
        using PrivateKey key = PrivateKey.Generate(KeySpec.Default);
        var ca = new Ca(
            ClusterCertificates.SelfSign(new SubjectName { CommonName = "ca" }, key, signsCas: true, Now.AddDays(-1), Now.AddYears(9)),
            key.ToPem());
        var company = new TestCompany(Now);

        ClusterAuthority rotated = Finish(Accept(new ClusterAuthority(new CaSet(ca, ca)), csr => Sign(company, csr)));

        Assert.True(rotated.Current.Client.Is(CertificateReader.ReadOne(rotated.Bridge.CrossSigned)));
        Assert.Empty(Rejections(rotated, ca.CertificatePem));
        Assert.Equal([ClientKind.OpenSsl, ClientKind.StrictOpenSsl], Rejections(rotated, company.RootPem));
    }

    private string Sign(TestCompany company, string csr, string? subject = null) =>
        company.Sign(csr, Now.AddDays(-1), Now.AddYears(1), subject);

    /// <summary>A cluster that has moved under the root, and has retired its first CA.</summary>
    private ClusterAuthority Under(TestCompany company) =>
        Finish(Accept(ClusterAuthority.Create(_clock), csr => Sign(company, csr))) with { Bridge = Bridge.None };

    /// <summary>Up to the step at which the clients renew.</summary>
    private ClusterAuthority Accept(ClusterAuthority authority, Func<string, string> sign)
    {
        authority = Move(authority, new RotateRequest { CaRequest = true });
        return Move(authority, new RotateRequest { CaCertificate = sign(CompanyRequest.Create(authority.Next!.Client)) });
    }

    private ClusterAuthority Finish(ClusterAuthority authority, RotateRequest? request = null) =>
        authority.Next is null ? authority : Finish(Move(authority, request ?? new RotateRequest()), request);

    private ClusterAuthority Move(ClusterAuthority authority, RotateRequest request) => new CompanySteps(request, authority, _clock)
        .After(RotationMachine.Decide(new RotationFacts(authority.Step) { CanBridge = true }), [], new RotateResponse());

    private IEnumerable<ClientKind> Rejections(ClusterAuthority authority, string bundle) =>
        ChainTrial.Of(authority.Current.Client, authority.Bridge, Now).Judge(CertificateReader.ReadAll(bundle))
            .Select(static one => one.Kind);
}
