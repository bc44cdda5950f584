using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Renewing;
using Etcd.Enrollment.Rotating;
using Etcd.Foundation.Logging;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Pki.Rotating;
using Etcd.TestKit;
using Etcd.TestKit.Keys;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Hosting.Tests.Certificates;

/// <summary>A member's server certificate, as a program sees it that read its CA file once and verifies by Go's rules.</summary>
public sealed class ServerChainTests : IDisposable
{
    private static readonly TimeSpan s_life = TimeSpan.FromDays(90);

    private readonly TempDirectory _folder = new();
    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly MemberCertificates _files;
    private readonly CertificateKeeper _keeper;

    public ServerChainTests()
    {
        _files = MemberCertificates.InLayout(new ClusterLayout(_folder.Path), "a", ["10.0.0.1"], ["10.0.0.1"]);
        _keeper = new CertificateKeeper(_folder.Combine("ca"), _files, s_life, _clock, Logger.None);
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Renewal_AtAMemberThatIsAStepBehind_KeepsTheCaOfTheShownCertificate()
    {
        ClusterAuthority behind = ClusterAuthority.Create(_clock).After(RotationMove.TrustNewCas, _clock);
        foreach (ClusterAuthority first in new[] { behind, behind.After(RotationMove.MoveCallers, _clock) })
        {
            using X509Certificate2 anyKey = behind.Current.Peer.ReadCertificate();
            using X509Certificate2 shown = CertificateReader.ReadOne(new CertificateIssuer(first, s_life, _clock)
                .Sign(anyKey.PublicKey, EtcdRole.Client, Holder.Client("app", "0123456789abcdef"), []));
            Assert.Equal(first.SignerOf(EtcdRole.Client), behind.ForRenewalOf(shown).SignerOf(EtcdRole.Client));
        }
    }

    [Theory, SystemTest]
    [InlineData(false, 2)]
    [InlineData(true, 2)]
    [InlineData(false, 10)]
    public void Programs_WhateverBundleTheyLoaded_AcceptTheMemberUntilTheBridgeIsRemoved(bool isEarly, int rotations)
    {
        ClusterAuthority first = Start(isEarly ? Rotations.Early(_clock) : ClusterAuthority.Create(_clock));
        HashSet<string> bundles = [first.ClientBundle];
        for (int step = 0; step < rotations * Rotation.Done; step++)
        {
            bundles.Add(_keeper.Change(stored => stored.Step(_clock)).Authority!.ClientBundle);
            Assert.All(bundles, bundle => Assert.True(Accepts(bundle)));
        }
        _clock.Advance(s_life);
        _keeper.Check();
        Assert.All(bundles, bundle => Assert.True(Accepts(bundle)));
        Assert.InRange(CertificateReader.ReadAll(File.ReadAllText(_files.Server.CertificateFile)).Count, 1, 10);
        Assert.Equal(isEarly, HasKeyOf(first.Current.Client));
        Assert.False(HasKeyOf(first.Current.Peer));
        ClusterAuthority bridged = _keeper.Authority!;

        ClusterAuthority retired = _keeper.Change(stored => stored.After(RotationMove.RemoveBridge, _clock)).Authority!;

        Assert.Equal(retired, AuthorityFolder.Read(_folder.Combine("ca"), ManagedFiles.Real));
        Assert.True(Positions.Of(retired).IsAfter(Positions.Of(bridged)));
        Assert.Equal((false, true), (Accepts(first.ClientBundle), Accepts(bridged.ClientBundle)));
        Assert.Equal(4, Directory.GetFiles(_folder.Combine("ca")).Length);
    }

    [Fact]
    public void KeptCa_NearItsEnd_IsReportedAndStopsSigning()
    {
        ClusterAuthority early = Rotations.Early(_clock);
        using X509Certificate2 kept = early.Current.Client.ReadCertificate();
        _clock.AdjustTime(kept.End().AddDays(-400));
        ClusterAuthority rotated = Start(early.Rotate(_clock));
        Assert.Equal((true, null), (Accepts(early.ClientBundle), _keeper.BridgeExpiry));

        _clock.AdjustTime(kept.End().AddHours(-1));
        _keeper.Check();

        Assert.NotNull(_keeper.BridgeExpiry);
        Assert.True(Accepts(rotated.Current.Client.CertificatePem));
    }

    [Theory]
    [InlineData("rotation-v2-cross.pem", false)]
    [InlineData("rotation-v2-kept.pem", true)]
    public void Format_Version2_IsReadAndWrittenAsItWas(string file, bool keeps)
    {
        string text = File.ReadAllText(Path.Combine(Golden.Root, file));
        var authority = ClusterAuthority.Parse(text);
        Assert.Equal((1, keeps, RotationStep.Callers), (authority.Bridge.Count, authority.Bridge.Kept is not null, authority.Step));
        Assert.Equal(text, authority.ToText());
        Assert.Throws<PkiException>(() => ClusterAuthority.Parse(text[..text.IndexOf(authority.Bridge.Text, StringComparison.Ordinal)]));
    }

    [Fact]
    public void Format_Version3_IsReadAndWrittenAsItWas()
    {
        string text = File.ReadAllText(Path.Combine(Golden.Root, "rotation-v3.pem"));
        var authority = ClusterAuthority.Parse(text);
        Assert.Equal((true, "CN=Root"), (authority.AwaitsCompany, authority.Current.Client.Company?.Certificates[^1].Subject));
        Assert.Equal(text, authority.ToText());
        Assert.Throws<PkiException>(() => ClusterAuthority.Parse(text[..^100]));
    }

    [Fact]
    public void CompanysCertificate_IsAnnouncedAThirdBeforeItsEnd_AndThenCutsOffOnlyThoseWhoNeedIt()
    {
        (DateTimeOffset start, CaSet cas) = (_clock.GetUtcNow(), ClusterAuthority.Create(_clock).Current);
        var company = new TestCompany(start);
        string signed = company.Sign(CompanyRequest.Create(cas.Client), start, start.AddHours(30));
        ClusterAuthority authority = Start(new(cas with { Client = CompanyRequest.Complete(cas.Client, signed, [], start) }));

        for (int minutes = 5; minutes < 32 * 60; minutes += 10)
        {
            _clock.SetUtcNow(start.AddMinutes(minutes));
            Assert.Equal((true, minutes < 30 * 60), (Accepts(authority.ClientBundle), Accepts(company.RootPem)));
            _keeper.Check();
            Assert.Equal(minutes > 20 * 60, _keeper.CompanyExpiry is not null);
        }

        Assert.InRange(_keeper.Renewals, 4, 10);
    }

    [Fact]
    public void ListOfCertifiedKeys_Version1_AllowsTheKeyThatItWasWrittenFor()
    {
        var list = IssuedList.From(File.ReadAllLines(Path.Combine(Golden.Root, "certified-keys-v1.txt")));
        using X509Certificate2 client = X509CertificateLoader.LoadCertificateFromFile(Path.Combine(Golden.Root, "certified-keys-v1.pem"));
        string key = IssuedList.NameOf(client.PublicKey);
        Assert.True(list.Allows(Holder.Client("app", "1d877bbd632c2941"), key));
        Assert.False(list.Allows(Holder.Client("app", "1d877bbd632c2941"), "42"));
        Assert.False(list.Allows(Holder.Member("root", 0x89676d2d95124d18), key));
        Assert.Equal(2, list.KeysOf(Holder.Member("member", 0x89676d2d95124d18)).Count());
    }

    private ClusterAuthority Start(ClusterAuthority authority)
    {
        AuthorityFolder.Write(_folder.Combine("ca"), authority, ManagedFiles.Real);
        _keeper.Check(memberId: 1);
        Assert.Null(_keeper.Failure);
        return authority;
    }

    private bool HasKeyOf(Ca ca) => Directory.GetFiles(_folder.Combine("ca")).Any(file => File.ReadAllText(file) == ca.KeyPem);

    private bool Accepts(string bundle)
    {
        IReadOnlyList<X509Certificate2> sent = CertificateReader.ReadAll(File.ReadAllText(_files.Server.CertificateFile));
        return ChainVerifier.Verify(
            sent[0].RawData, new CertificatePool(sent.Skip(1)), new CertificatePool(CertificateReader.ReadAll(bundle)),
            ChainVerifier.ServerUsage, "10.0.0.1", _clock.GetUtcNow().UtcDateTime).Refusal is null;
    }
}
