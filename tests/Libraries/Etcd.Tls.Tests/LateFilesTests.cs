using System.Security.Cryptography.X509Certificates;
using Etcd.Foundation.Logging;
using Etcd.TestKit;
using Etcd.Tls.Tests.Support;

namespace Etcd.Tls.Tests;

/// <summary>Files that are not ready when they are first read, and work later without a restart.</summary>
public sealed class LateFilesTests : IDisposable
{
    private readonly TestPki _pki = new();

    [Fact]
    public async Task CaFile_EmptyAtStart_RejectsCallersUntilItIsFilled()
    {
        TestPair server = _pki.Issue(), client = _pki.Issue("app");
        await using TlsServer host = await TlsServer.StartAsync(Served(server) with { TrustedCaFile = _pki.Write("late.pem", "") });
        await Assert.ThrowsAnyAsync<HttpRequestException>(() => AskAsync(host, client));
        _pki.Write("late.pem", _pki.CaPem);
        await AskAsync(host, client);
    }

    [Fact]
    public async Task CaFile_ReplacedWhileReloadingIsOff_ChangesNothing()
    {
        using var next = new TestPki("next");
        await using TlsServer host = await TlsServer.StartAsync(
            Served(_pki.Issue()) with { TrustedCaFile = _pki.CaFile, ReloadsTrustedCa = false });
        _pki.Write("ca.pem", next.CaPem);
        await AskAsync(host, _pki.Issue("app"));
    }

    [Fact]
    public async Task RevocationList_MissingAtStart_RejectsCallersUntilItIsThere()
    {
        TestPair server = _pki.Issue(), client = _pki.Issue("app");
        await using TlsServer host = await TlsServer.StartAsync(
            Served(server) with { TrustedCaFile = _pki.CaFile, CrlFile = Path.Combine(_pki.Folder, "late.crl") });
        await Assert.ThrowsAnyAsync<HttpRequestException>(() => AskAsync(host, client));
        _pki.Revoke("late.crl");
        await AskAsync(host, client);
    }

    [Fact]
    public async Task RevocationList_WithTheSerialOfTheCa_RejectsNobody()
    {
        using X509Certificate2 ca = X509Certificate2.CreateFromPem(_pki.CaPem);
        await using TlsServer host = await TlsServer.StartAsync(
            Served(_pki.Issue()) with { TrustedCaFile = _pki.CaFile, CrlFile = _pki.Revoke("list.crl", ca.SerialNumber) });
        await AskAsync(host, _pki.Issue("app"));
    }

    [Fact]
    public void Certificate_RenewedByACaWhoseClockIsAhead_IsTaken()
    {
        TestPair server = _pki.Issue(), renewed = _pki.Issue(starts: TimeSpan.FromMinutes(1));
        using TlsPolicy policy = TlsPolicy.Load(Served(server), Logger.None, TimeProvider.System);
        _pki.Replace(server, renewed);
        Assert.Equal(renewed.Serial, policy.OwnCertificates.First().Certificate.SerialNumber);
    }

    /// <summary>What <c>chown</c> does to a key that was copied as root: it becomes readable, and its time and size stay.</summary>
    [Fact]
    public void Key_UsableWithoutANewTime_IsTaken()
    {
        TestPair server = _pki.Issue(), renewed = _pki.Issue();
        using TlsPolicy policy = TlsPolicy.Load(Served(server), Logger.None, TimeProvider.System);
        _pki.Replace(server, renewed);
        string key = File.ReadAllText(server.Key);
        File.WriteAllText(server.Key, new string(' ', key.Length));
        DateTime written = File.GetLastWriteTimeUtc(server.Key);
        Assert.Equal(server.Serial, policy.OwnCertificates.First().Certificate.SerialNumber);
        File.WriteAllText(server.Key, key);
        File.SetLastWriteTimeUtc(server.Key, written);
        Assert.Equal(renewed.Serial, policy.OwnCertificates.First().Certificate.SerialNumber);
    }

    [Fact]
    public async Task Chain_WithADamagedIntermediate_IsServedWithoutIt()
    {
        TestPair server = _pki.Issue();
        File.AppendAllText(server.Cert, "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n");
        await using TlsServer host = await TlsServer.StartAsync(Served(server));
        await AskAsync(host, client: null);
        Assert.Contains(host.Sink.All, static line => line.Contains("x509: malformed certificate", StringComparison.Ordinal));
    }

    public void Dispose() => _pki.Dispose();

    private static TlsSettings Served(TestPair pair) => new() { CertFile = pair.Cert, KeyFile = pair.Key };

    private async Task AskAsync(TlsServer host, TestPair? client)
    {
        using HttpClient http = host.NewClient(_pki, client);
        await http.GetStringAsync("/", TestContext.Current.CancellationToken);
    }
}
