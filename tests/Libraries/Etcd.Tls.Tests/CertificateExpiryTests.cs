using System.Buffers;
using System.Text;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.TestKit;
using Etcd.Tls.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Tls.Tests;

public sealed class CertificateExpiryTests : IDisposable
{
    private readonly TestPki _pki = new();
    private readonly FakeTimeProvider _clock = new(DateTimeOffset.UtcNow);

    [Fact]
    public void Warnings_NearTheEnd_NameTheCertificate()
    {
        TestPair pair = _pki.Issue("soon", ends: TimeSpan.FromDays(40));
        using TlsPolicy policy = TlsPolicy.Load(new TlsSettings { CertFile = pair.Cert, KeyFile = pair.Key, TrustedCaFile = _pki.CaFile }, Logger.None, _clock);
        var expiry = new CertificateExpiry([policy], new MetricRegistry(), _clock);
        Assert.Empty(expiry.Warnings());
        _clock.Advance(TimeSpan.FromDays(11));
        Assert.Contains("own certificate \"CN=soon\" (--cert-file) expires on", Assert.Single(expiry.Warnings()), StringComparison.Ordinal);
        Assert.Equal("own-certificate", Assert.Single(CertificateExpiry.List([policy]), one => one.NeedsAction(_clock.GetUtcNow())).What);
        // A renewed certificate ends the warnings, without a restart.
        _pki.Replace(pair, _pki.Issue("soon", ends: TimeSpan.FromDays(300)));
        Assert.Empty(expiry.Warnings());
    }

    [Fact]
    public void Warning_ForACertificateOfKubeadm_HasItsCommands()
    {
        using var kubeadm = new TestPki("etcd-ca");
        TestPair pair = kubeadm.Issue("node", ends: TimeSpan.FromDays(9));
        using TlsPolicy policy = TlsPolicy.Load(new TlsSettings { CertFile = pair.Cert, KeyFile = pair.Key }, Logger.None, _clock);
        string warning = Assert.Single(new CertificateExpiry([policy], new MetricRegistry(), _clock).Warnings());
        Assert.Contains("kubeadm certs renew etcd-server", warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Look_EveryCertificateInUse_HasASeries()
    {
        TestPair pair = _pki.Issue(), client = _pki.Issue("ann", [TestPki.ClientAuth]);
        await using TlsServer host = await TlsServer.StartAsync(new TlsSettings { CertFile = pair.Cert, KeyFile = pair.Key, TrustedCaFile = _pki.CaFile });
        using HttpClient caller = host.NewClient(_pki, client);
        await caller.GetStringAsync("/", TestContext.Current.CancellationToken);
        var registry = new MetricRegistry();
        var expiry = new CertificateExpiry([host.Policy], registry, TimeProvider.System);
        expiry.Look();
        string metrics = Print(registry);
        Assert.Matches("kind=\"own\",serial=\"[0-9]+\",side=\"client\",subject=\"CN=server\"", metrics);
        Assert.Matches("kind=\"ca\",.*,subject=\"CN=test CA\"", metrics);
        Assert.Matches("kind=\"caller\",.*,subject=\"CN=ann\"", metrics);
        // A replaced certificate's series goes with it.
        _pki.Replace(pair, _pki.Issue("renewed"));
        expiry.Look();
        Assert.DoesNotContain("CN=server", Print(registry), StringComparison.Ordinal);
    }

    public void Dispose() => _pki.Dispose();

    private static string Print(MetricRegistry registry)
    {
        var text = new ArrayBufferWriter<byte>();
        registry.WriteText(text);
        return Encoding.UTF8.GetString(text.WrittenSpan);
    }
}
