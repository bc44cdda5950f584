using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Etcd.Certificates.Keys;
using Etcd.Foundation.Health;
using Etcd.Pki.Checking;
using Etcd.TestKit;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Pki.Tests.Checking;

/// <summary>A member whose clock differs, played by a server that answers one request.</summary>
public sealed class EndpointClockTests : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly FakeTimeProvider _clock = new(TestAuthority.Today);
    private readonly TestAuthority _ca;

    public EndpointClockTests()
    {
        _ca = new TestAuthority(_clock);
        File.WriteAllText(_folder.Combine("ca.pem"), _ca.Pem);
    }

    public void Dispose()
    {
        _ca.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(600, "has a clock that is 600 s ahead of this machine's")]
    [InlineData(-600, "has a clock that is 600 s behind this machine's")]
    [InlineData(60, null)]
    public async Task Check_MembersClockDiffers_WarnsFromTwoMinutesOn(int seconds, string? warning)
    {
        IReadOnlyList<Finding> findings = await CheckAsync(["127.0.0.1"], ["server auth"], _clock.GetUtcNow().AddSeconds(seconds));
        Finding? found = findings.FirstOrDefault(static finding => finding.Level == Severity.Warning);
        Assert.DoesNotContain(findings, static finding => finding.Level == Severity.Error);
        if (warning is null)
            Assert.Null(found);
        else
            Assert.True(found is not null && found.Message.Contains(warning, StringComparison.Ordinal) && found.Fix.Contains("timedatectl", StringComparison.Ordinal), string.Concat(findings));
    }

    [Fact]
    public async Task Check_AuthorityExpired_IsToldApartFromAnUnknownOne()
    {
        _clock.Advance(TimeSpan.FromHours(43790)); // The leaf, issued now, outlives its CA.
        Task<IReadOnlyList<Finding>> check = CheckAsync(["127.0.0.1"], ["server auth"], _clock.GetUtcNow(), beforeCheck: () => _clock.Advance(TimeSpan.FromDays(1)));
        Assert.Contains(await check, static finding => finding.Level == Severity.Error && finding.Message.Contains("from a CA that is itself expired", StringComparison.Ordinal));
    }

    private async Task<IReadOnlyList<Finding>> CheckAsync(string[] hosts, string[] usages, DateTimeOffset date, Action? beforeCheck = null)
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        (string pem, string keyPem) = _ca.Issue("server", hosts, usages);
        using X509Certificate2 pair = TlsKeys.Shared.Prepare(X509Certificate2.CreateFromPem(pem, keyPem));
        beforeCheck?.Invoke();
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        Task server = AnswerOnceAsync(listener, pair, date, cancellation);
        string url = $"https://127.0.0.1:{((IPEndPoint)listener.LocalEndpoint).Port}";
        IReadOnlyList<Finding> findings = await new PkiCheck(_clock).RunAsync(new CheckRequest { Files = [_folder.Combine("ca.pem")], Endpoint = url }, cancellation);
        await server;
        return [.. findings.Where(finding => finding.Subject == url)];
    }

    private static async Task AnswerOnceAsync(TcpListener listener, X509Certificate2 pair, DateTimeOffset date, CancellationToken cancellation)
    {
        using TcpClient client = await listener.AcceptTcpClientAsync(cancellation);
        await using var tls = new SslStream(client.GetStream());
        await tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificate = pair }, cancellation);
        _ = await tls.ReadAsync(new byte[4096], cancellation);
        string answer = $"HTTP/1.1 200 OK\r\nDate: {date.ToString("R", CultureInfo.InvariantCulture)}\r\nContent-Length: 0\r\n\r\n";
        await tls.WriteAsync(Encoding.ASCII.GetBytes(answer), cancellation);
    }
}
