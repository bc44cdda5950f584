using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Etcd.Networking.Dns;
using Etcd.TestKit;
using Etcd.Tls.Tests.Support;
using Etcd.Tls.Verification;

namespace Etcd.Tls.Tests.Verification;

/// <summary>docs/formats/peer.md#addresses-in-certificates, rule by rule.</summary>
public sealed class RemoteAddressCheckTests : IDisposable
{
    private readonly TestPki _pki = new();

    [Theory]
    [InlineData("", null)] // Rule 1: nothing to compare with.
    [InlineData("127.0.0.1", null)]
    [InlineData("10.9.8.7", "x509: certificate is valid for 10.9.8.7, not 127.0.0.1")]
    [InlineData("here.example", null)] // The address has this name.
    [InlineData("*.example", null)]
    [InlineData("forward.test", null)] // The name has this address.
    [InlineData("10.9.8.7,forward.test", null)]
    [InlineData("elsewhere.test", "tls: \"127.0.0.1\" does not match any of DNSNames [\"elsewhere.test\"]")]
    [InlineData("unknown.test,elsewhere.test", "tls: \"127.0.0.1\" does not match any of DNSNames [\"unknown.test\" \"elsewhere.test\"] (lookup unknown.test: no such host)")]
    [InlineData("*.test", "tls: \"127.0.0.1\" does not match any of DNSNames [\"*.test\"]")]
    public async Task Check_Certificate_ByItsNames(string names, string? error)
    {
        using X509Certificate2 certificate = _pki.Issue(hosts: names.Split(',', StringSplitOptions.RemoveEmptyEntries)).Load();
        TlsRefusal? refusal = await new RemoteAddressCheck(new FakeNames()).CheckAsync(certificate, IPAddress.Loopback.MapToIPv6(), TestContext.Current.CancellationToken);
        Assert.Equal(error, refusal?.Message);
    }

    /// <summary>The same over a peer listener: the handshake succeeds, then the connection ends, and the log says why.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task PeerListener_CallerFromElsewhere_IsClosedUnlessSkipped(bool skips)
    {
        TestPair server = _pki.Issue();
        await using TlsServer host = await TlsServer.StartAsync(
            new TlsSettings { Side = TlsSide.Peer, CertFile = server.Cert, KeyFile = server.Key, TrustedCaFile = _pki.CaFile, SkipsClientSanVerification = skips },
            kind: ListenerKind.Peer, lookup: new FakeNames());
        using HttpClient client = host.NewClient(_pki, _pki.Issue("stolen", hosts: ["10.9.8.7"]), version: HttpVersion.Version11);
        Task<string> asking = client.GetStringAsync("/", TestContext.Current.CancellationToken);
        if (skips)
        {
            Assert.Contains("CN=stolen", await asking, StringComparison.Ordinal);
            return;
        }
        await Assert.ThrowsAnyAsync<HttpRequestException>(() => asking);
        await host.Sink.ShowsAsync(static line =>
            line.StartsWith("rejected connection on peer endpoint", StringComparison.Ordinal)
            && line.Contains("ip-addresses=10.9.8.7 dns-names= error=x509: certificate is valid for 10.9.8.7, not 127.0.0.1", StringComparison.Ordinal));
    }

    /// <summary>The system's call tells one name; any that DNS has may be the one in the certificate. 127.0.0.1 is in the hosts file.</summary>
    [Fact]
    public async Task SystemLookup_AddressWithSeveralNames_TellsAll()
    {
        using var server = new DnsServer(new IPEndPoint(IPAddress.Loopback, 0));
        server.AddNames(IPAddress.Loopback, "node1.rack.test", "m1.etcd.test");
        var lookup = new SystemNameLookup(new DnsClient(new ResolverSettings { Servers = [server.EndPoint] }));
        IReadOnlyList<string> names = await lookup.NamesAsync(IPAddress.Loopback, TestContext.Current.CancellationToken);
        Assert.Contains("localhost", names);
        using X509Certificate2 certificate = _pki.Issue(hosts: ["*.etcd.test"]).Load();
        Assert.Null(await new RemoteAddressCheck(lookup).CheckAsync(certificate, IPAddress.Loopback, TestContext.Current.CancellationToken));
    }

    public void Dispose() => _pki.Dispose();

    private sealed class FakeNames : INameLookup
    {
        public Task<IReadOnlyList<string>> NamesAsync(IPAddress address, CancellationToken cancellationToken) =>
            address.Equals(IPAddress.Loopback) ? Task.FromResult<IReadOnlyList<string>>(["here.example."]) : throw new SocketException((int)SocketError.HostNotFound);

        public Task<IReadOnlyList<IPAddress>> AddressesAsync(string name, CancellationToken cancellationToken) => name switch
        {
            "forward.test" => Task.FromResult<IReadOnlyList<IPAddress>>([IPAddress.Loopback]),
            "elsewhere.test" => Task.FromResult<IReadOnlyList<IPAddress>>([IPAddress.Parse("192.0.2.1")]),
            _ => throw new SocketException((int)SocketError.HostNotFound),
        };
    }
}
