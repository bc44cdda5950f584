using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Clients;
using Etcd.Enrollment.Rotating;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.TestKit;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Hosting.Tests.Certificates;

/// <summary>What members conclude from the certificates that clients show, and what clients do with the ones they get.</summary>
public sealed class ClientCertificateTests : IDisposable
{
    private static readonly TimeSpan s_life = TimeSpan.FromDays(100);
    private static readonly Holder s_app = Holder.Client("app", "0123456789abcdef");
    private static readonly IPEndPoint s_here = new(IPAddress.Parse("10.0.0.8"), 1), s_there = new(IPAddress.Parse("10.0.0.9"), 1);

    private readonly TempDirectory _folder = new();
    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly ClusterAuthority _old, _new;
    private readonly VisitLog _a, _b;

    public ClientCertificateTests()
    {
        _old = ClusterAuthority.Create(_clock);
        _new = _old.Step(_clock).Step(_clock);
        (_a, _b) = (new VisitLog(_clock), new VisitLog(_clock));
    }

    public void Dispose()
    {
        _key.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void Rotation_DoesNotWaitForTheMachineThatOnlyAskedForTheCertificate()
    {
        _a.NoteIssued(Issue(_old), s_here);
        Assert.Equal(["app"], WaitsFor());
        _b.Begin(Issue(_new), s_there).Dispose();
        Assert.Empty(WaitsFor());
    }

    [Fact]
    public void Rotation_WaitsForAClientThatNeverConnected_UntilAnyMemberHasSeenItsNewCertificate()
    {
        Assert.Equal(["app"], WaitsFor());
        _b.Begin(Issue(_new), s_here).Dispose();
        Assert.Empty(WaitsFor());
    }

    [Fact]
    public void Rotation_WaitsForAnOpenConnectionWithTheOldCertificate()
    {
        IDisposable connection = _a.Begin(Issue(_old), s_here);
        _clock.Advance(TimeSpan.FromSeconds(1));
        _b.Begin(Issue(_new), s_here).Dispose();
        Assert.Equal(["app"], WaitsFor());
        connection.Dispose();
        Assert.Empty(WaitsFor());
    }

    [Fact]
    public void Rotation_AsksARenewedClientToReconnect_AndWaitsUntilItHasShownItsNewCertificate()
    {
        int drained = 0;
        IDisposable connection = _a.Begin(Issue(_old), s_here, () => drained++);
        _a.AskToReconnect(["other"], _new.Next!.Client.Reference);
        Assert.Equal(0, drained);
        _clock.Advance(TimeSpan.FromSeconds(1));
        _b.Begin(Issue(_new), s_here).Dispose();
        _clock.Advance(TimeSpan.FromSeconds(1));

        _a.AskToReconnect(["app"], _new.Next.Client.Reference);
        _a.AskToReconnect(["app"], _new.Next.Client.Reference);
        connection.Dispose();

        Assert.Equal(1, drained);
        _clock.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(["app"], WaitsFor());
        _b.Begin(Issue(_new), s_here).Dispose();
        Assert.Empty(WaitsFor());
    }

    [Fact]
    public void Rotation_WaitsForACopyOnAnotherMachine_WhileItIsInUse()
    {
        _a.Begin(Issue(_old), s_there).Dispose();
        _a.Begin(Issue(_new), s_here).Dispose();
        Assert.Equal(["app"], WaitsFor());
        _clock.Advance(TimeSpan.FromHours(2));
        Assert.Empty(WaitsFor());
    }

    [Fact]
    public void Rotation_DoesNotWaitForWhatMembersRenewThemselves()
    {
        _a.Begin(Issue(_new), s_here).Dispose();
        _a.Begin(Issue(_old, Holder.Operator(1)), s_there).Dispose();
        using IDisposable console = _a.Begin(Issue(_old, Holder.Member("b", 2)), s_there);
        Assert.Empty(WaitsFor());
    }

    [Fact]
    public void Overdue_IsAConnectedClientLateInItsLife_UntilItRenews()
    {
        _a.Begin(Issue(_old), s_there).Dispose();
        using IDisposable connection = _a.Begin(Issue(_old), s_here);
        _clock.Advance(s_life * 0.84);
        Assert.Empty(_a.Overdue(static _ => false));
        _clock.Advance(s_life * 0.02);
        Assert.Equal("10.0.0.8", Assert.Single(_a.Overdue(static _ => false)).Address);
        _a.Begin(Issue(_old), s_here).Dispose();
        Assert.Empty(_a.Overdue(static _ => false));
    }

    [Fact]
    public void Csr_ThatAsksForMore_GetsOnlyItsKeyCertified()
    {
        var request = new CertificateRequest("CN=root, OU=member:1", _key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("a.example");
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, critical: true));

        string pem = new CertificateIssuer(_old, s_life, _clock).SignRequest(request.CreateSigningRequestPem(), EtcdRole.Client, s_app, []);

        using var certificate = X509Certificate2.CreateFromPem(pem);
        Assert.Equal(s_app, Holder.Of(certificate));
        Assert.False(CertificateUsage.IsAuthority(certificate));
        Assert.Empty(certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>());
        Assert.Equal(["server auth"], CertificateUsage.Missing(certificate, EtcdRole.Server));
    }

    [Fact]
    public void Store_ReplacesThisClustersCas_AndKeepsThoseOfOthers()
    {
        string other = ClusterAuthority.Create(_clock).ClientBundle;
        var files = new ClientFiles(_folder.Combine("client.pem"), _folder.Combine("ca.pem"));
        File.WriteAllText(files.TrustFile, _old.ClientBundle + other);
        ClusterAuthority rotated = _new.Step(_clock).Step(_clock);
        files.Store(ResponseOf(rotated), new PublicKey(_key), _clock.GetUtcNow());
        Assert.Equal(other + rotated.ClientBundle, File.ReadAllText(files.TrustFile));
    }

    [Fact]
    public void Store_CertificateThatWouldNotWork_WritesNothing()
    {
        var files = new ClientFiles(_folder.Combine("client.pem"), _folder.Combine("ca.pem"));
        using var proxyKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        Assert.Throws<PkiException>(() => files.Store(ResponseOf(_old), new PublicKey(proxyKey), _clock.GetUtcNow()));
        Assert.Throws<PkiException>(() => files.Store(ResponseOf(_old), new PublicKey(_key), _clock.GetUtcNow().AddHours(-2)));
        Assert.Empty(Directory.GetFiles(_folder.Path));
    }

    // A standby or a nightly job has not connected lately, and could never renew after the rotation.
    [Fact]
    public void Rotation_OneOfTwoMachinesOfAClientHasRenewed_WaitsForTheOther()
    {
        using X509Certificate2 renewed = Issue(_new);
        _a.Begin(renewed, from: null).Dispose();
        Assert.Empty(WaitsFor());
        Assert.Equal(["app"], WaitsFor(otherKeys: "0123"));
    }

    [Theory]
    [InlineData(false, "run: etcdctl client renew", "there, run: etcdctl client renew")]
    [InlineData(true, "the leader renews", "a pod that has ended")]
    public void Rotation_WaitsForAClient_SaysWhoRenewsIt(bool hasSecret, string beforeRenewal, string afterRenewal)
    {
        _a.Begin(Issue(_old), new IPEndPoint(IPAddress.Loopback, 1)).Dispose();
        Assert.Contains(beforeRenewal, Assert.Single(Obstacles(hasSecret)).Reason, StringComparison.Ordinal);
        _a.Begin(Issue(_new), from: null).Dispose();
        Assert.Contains(afterRenewal, Assert.Single(Obstacles(hasSecret)).Reason, StringComparison.Ordinal);
    }

    private (string Certificate, string Trusted, ulong MemberId) ResponseOf(ClusterAuthority authority) =>
        (Issue(authority).ExportCertificatePem(), authority.ClientBundle, 1);

    private X509Certificate2 Issue(ClusterAuthority authority, Holder? holder = null) => X509Certificate2.CreateFromPem(
        new CertificateIssuer(authority, s_life, _clock).Sign(new PublicKey(_key), EtcdRole.Client, holder ?? s_app, []));

    private string[] WaitsFor(params string[] otherKeys) =>
        [.. Obstacles(hasSecret: false, otherKeys).Select(static obstacle => obstacle.Name)];

    private IEnumerable<Protocol.Certificates.Obstacle> Obstacles(bool hasSecret, params string[] otherKeys) => OldCallers.Among(
        new Dictionary<string, string[]> { ["app"] = [IssuedList.NameOf(new PublicKey(_key)), .. otherKeys] },
        [.. new[] { _a, _b }.SelectMany(log => log.Report(_new.Next!.Client.Reference, static _ => false))], _ => hasSecret);
}
