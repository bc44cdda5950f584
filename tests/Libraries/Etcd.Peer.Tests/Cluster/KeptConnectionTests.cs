using System.Net;
using System.Security.Cryptography.X509Certificates;
using Etcd.Foundation.Logging;
using Etcd.Peer.Dialling;
using Etcd.Server.Peers;
using Etcd.TestKit;
using Etcd.Tls;

namespace Etcd.Peer.Tests.Cluster;

/// <summary>A member keeps its connection for questions, but not beyond a change of certificates.</summary>
public sealed class KeptConnectionTests : IDisposable
{
    private readonly TestPki _pki = new();
    private readonly TestPair _caller, _server;
    private readonly TlsPolicy _callerPolicy, _serverPolicy;
    private readonly Handshakes _handshakes = new();

    public KeptConnectionTests()
    {
        (_caller, _server) = (_pki.Issue("caller"), _pki.Issue("server"));
        (_callerPolicy, _serverPolicy) = (Load(_caller, "caller"), Load(_server, "server"));
        _serverPolicy.Registry = _handshakes;
    }

    public void Dispose()
    {
        _callerPolicy.Dispose();
        _serverPolicy.Dispose();
        _pki.Dispose();
    }

    /// <summary>A connection that closed sooner would cost a handshake for each probe. Go's etcd closes it after 5 s.</summary>
    [Fact]
    public void IdleLimit_OfAConnection_LiesBetweenTheProbesIntervalAndGosLimit() => Assert.InRange(
        PeerDialer.IdleLimit, new PeerOptions().ProbeInterval + TimeSpan.FromSeconds(0.5), TimeSpan.FromSeconds(4.75));

    [Fact]
    public async Task Question_AfterTheCallersRenewal_ShowsTheNewCertificate()
    {
        await using TestNode node = await StartAsync();
        using PeerCalls calls = await ConnectAsync(node);

        _pki.Replace(_caller, _pki.Issue("renewed"));
        await calls.VersionAsync(node.Url, CancellationToken.None);

        Assert.Equal("CN=renewed", _handshakes.LastSubject);
    }

    [Theory]
    [InlineData("server", "revoked")]
    [InlineData("caller", "revoked")]
    [InlineData("server", "CA")]
    [InlineData("caller", "CA")]
    public async Task Question_AfterOneSideHasWithdrawnItsTrust_Fails(string side, string change)
    {
        await using TestNode node = await StartAsync();
        using PeerCalls calls = await ConnectAsync(node);
        using var other = new TestPki("other CA");

        if (change == "CA")
            _pki.Write($"{side}-ca.pem", other.CaPem);
        else
            _pki.Revoke($"{side}.crl", (side == "server" ? _caller : _server).Serial);

        await Assert.ThrowsAsync<PeerCallException>(() => calls.VersionAsync(node.Url, CancellationToken.None));
    }

    [Fact]
    public async Task Question_OfACallerWithAnIntermediate_SucceedsAfterACaWasAdded()
    {
        using var intermediate = new TestPki("intermediate", parent: _pki);
        using var added = new TestPki("added CA");
        TestPair leaf = intermediate.Issue("caller");
        _pki.Replace(_caller, leaf with { Cert = _pki.Write("chain.pem", File.ReadAllText(leaf.Cert) + intermediate.CaPem) });
        await using TestNode node = await StartAsync();
        using PeerCalls calls = await ConnectAsync(node);
        _handshakes.LastSubject = null;

        _pki.Write("server-ca.pem", _pki.CaPem + added.CaPem);
        await calls.VersionAsync(node.Url, CancellationToken.None);

        Assert.Null(_handshakes.LastSubject);
    }

    private Task<TestNode> StartAsync() => TestNode.StartAsync(1, options: new PeerOptions { Tls = _serverPolicy });

    private async Task<PeerCalls> ConnectAsync(TestNode node)
    {
        var calls = new PeerCalls(new PeerOptions { Tls = _callerPolicy, DialTimeout = TimeSpan.FromSeconds(30) });
        await calls.VersionAsync(node.Url, CancellationToken.None);
        return calls;
    }

    private TlsPolicy Load(TestPair pair, string side) => TlsPolicy.Load(
        new TlsSettings
        {
            Side = TlsSide.Peer,
            CertFile = pair.Cert,
            KeyFile = pair.Key,
            TrustedCaFile = _pki.Write($"{side}-ca.pem", _pki.CaPem),
            CrlFile = _pki.Revoke($"{side}.crl"),
        },
        Logger.None, TimeProvider.System);

    private sealed class Handshakes : ICallerRegistry
    {
        public string? LastSubject { get; set; }

        public string? WhyRejected(X509Certificate2 certificate) => null;

        public bool HasClient(string name) => false;

        public IDisposable? Admit(X509Certificate2 certificate, EndPoint? from, Action drain, Action close)
        {
            LastSubject = certificate.Subject;
            return Stream.Null;
        }
    }
}
