using System.Net.Sockets;
using Etcd.Foundation.Logging;
using Etcd.Peer.Dialling;
using Etcd.Protocol.Raft;
using Etcd.Server.Peers;
using Etcd.TestKit;
using Etcd.Tls;

namespace Etcd.Peer.Tests.Cluster;

/// <summary>The ways to a member other than clear-text TCP.</summary>
public sealed class TransportTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Tls_BetweenMembers_CarriesTheirMessages()
    {
        (string certificate, string key) = SelfSignedFiles.Prepare(_folder.Path, ["127.0.0.1"], years: 1, Logger.None, TimeProvider.System);
        var settings = new TlsSettings { Side = TlsSide.Peer, CertFile = certificate, KeyFile = key, IsSelfSigned = true };
        using TlsPolicy policy = TlsPolicy.Load(settings, Logger.None, TimeProvider.System);
        PeerOptions options = TestNode.PatientOptions with { Tls = policy };
        await using TestNode one = await TestNode.StartAsync(1, options: options);
        await using TestNode two = await TestNode.StartAsync(2, options: options);
        Assert.StartsWith("https://", one.Url, StringComparison.Ordinal);
        one.Network.AddPeer(2, [two.Url]);
        two.Network.AddPeer(1, [one.Url]);
        await one.WaitForStreamsAsync(two);
        one.Network.Send(new Message { Type = MessageType.Heartbeat, From = 1, To = 2, Term = 4 });
        await Wait.UntilAsync(() => two.Member.Received.Count == 1);

        using var stranger = new PeerCalls(TestNode.PatientOptions);
        await Assert.ThrowsAsync<PeerCallException>(() => stranger.VersionAsync(one.Url, CancellationToken.None));
        await Assert.ThrowsAsync<PeerCallException>(() => stranger.VersionAsync(one.Url.Replace("https", "http", StringComparison.Ordinal), CancellationToken.None));
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "a listener that sends TLS alerts")]
    public async Task Tls_CertificateWithAnotherName_LogNamesTheAlertAndTheFix()
    {
        using var pki = new TestPki();
        TestPair one = pki.Issue("one"), two = pki.Issue("two");
        var settings = new TlsSettings { Side = TlsSide.Peer, CertFile = one.Cert, KeyFile = one.Key, TrustedCaFile = pki.CaFile };
        using TlsPolicy refused = TlsPolicy.Load(settings, Logger.None, TimeProvider.System);
        using TlsPolicy strict = TlsPolicy.Load(settings with { CertFile = two.Cert, KeyFile = two.Key, AllowedCommonNames = ["two"] }, Logger.None, TimeProvider.System);
        await using TestNode caller = await TestNode.StartAsync(1, options: TestNode.PatientOptions with { Tls = refused });
        await using TestNode judge = await TestNode.StartAsync(2, options: TestNode.PatientOptions with { Tls = strict });
        caller.Network.AddPeer(2, [judge.Url]);
        await Wait.UntilAsync(() => caller.Log.Count("prober detected unhealthy status", "error=remote error: tls: bad certificate ", "--peer-cert-allowed-cn") > 0);
        using var calls = new PeerCalls(caller.Options);
        PeerCallException refusal = await Assert.ThrowsAsync<PeerCallException>(() => calls.VersionAsync(judge.Url, CancellationToken.None));
        Assert.EndsWith("/version: remote error: tls: bad certificate", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    [OnlyOn(OsKind.Unix, "a colon in a file name")]
    public async Task UnixSocket_OfAMember_IsReached()
    {
        // As etcd has it, the URL's host and port are the name of the file, in the working directory.
        string name = "peer-" + Guid.NewGuid().ToString("N") + ":1";
        await using TestNode node = await TestNode.StartAsync(1, endPoint: new UnixDomainSocketEndPoint(name));
        using var calls = new PeerCalls(TestNode.PatientOptions);
        Assert.Equal("3.7.1", (await calls.VersionAsync("unix://" + name, CancellationToken.None)).Server);
    }

    [Theory]
    [InlineData("http://127.0.0.1:2380", "http://127.0.0.1:2380/raft")]
    [InlineData("https://[::1]:2380", "https://[::1]:2380/raft")]
    [InlineData("http://m1", "http://m1/raft")]
    [InlineData("unix://m1:7", "http://m1.unix-socket.invalid:7/raft")]
    [InlineData("unixs://m1:7", "https://m1.unix-socket.invalid:7/raft")]
    [InlineData("ftp://m1:7", null)]
    [InlineData("unix:///", null)]
    [InlineData("m1:7", null)]
    [InlineData("", null)]
    public void PeerUri_OfAPeerUrl_IsWhatIsDialled(string peerUrl, string? expected)
    {
        Assert.Equal(expected is not null, PeerUri.TryMake(peerUrl, "/raft", out Uri? uri));
        Assert.Equal(expected, uri?.ToString());
    }

    [Theory]
    [InlineData("http://m1.unix-socket.invalid:7/", "m1:7")]
    [InlineData("http://m1:7/", null)]
    public void PeerUri_OfASocket_NamesItsFile(string dialled, string? file)
    {
        var uri = new Uri(dialled);
        Assert.Equal(file, PeerUri.SocketFile(uri.Host, uri.Port));
    }
}
