using Etcd.TestKit;
using Etcd.Tls.Tests.Support;

namespace Etcd.Tls.Tests;

/// <summary>Files are replaced under a running listener.</summary>
public sealed class ReloadTests : IDisposable
{
    private readonly TestPki _pki = new();
    private readonly TestPki _next = new("next CA");

    [Fact]
    public async Task Certificate_Replaced_ServesNewHandshakesAndKeepsOldConnections()
    {
        TestPair server = _pki.Issue();
        await using TlsServer host = await TlsServer.StartAsync(new TlsSettings { CertFile = server.Cert, KeyFile = server.Key });
        using HttpClient old = host.NewClient(_pki);
        await AskAsync(old);
        _pki.Replace(server, _pki.Issue(hosts: ["127.0.0.1", "new.example"]));
        await AskAsync(old);
        using HttpClient fresh = host.NewClient(_pki);
        await AskAsync(fresh);
        Assert.Single(host.Sink.All, static line => line.StartsWith("reloaded certificate", StringComparison.Ordinal));
    }

    /// <summary>All that can be wrong with a replacement leaves the good one in use, with one line in the log.</summary>
    [Theory]
    [InlineData("garbage", "tls: failed to find any PEM data in certificate input")]
    [InlineData("other key", "tls: private key does not match public key")]
    [InlineData("expired", "x509: certificate has expired or is not yet valid")]
    [InlineData("usage", "x509: certificate specifies an incompatible key usage")]
    public async Task Certificate_BrokenReplacement_IsRefusedOnceAndTheGoodOneStays(string how, string text)
    {
        TestPair server = _pki.Issue();
        await using TlsServer host = await TlsServer.StartAsync(new TlsSettings { CertFile = server.Cert, KeyFile = server.Key });
        string broken = how switch
        {
            "garbage" => "not a certificate",
            "other key" => File.ReadAllText(_pki.Issue().Cert),
            "usage" => File.ReadAllText(_pki.Issue(usages: [TestPki.ClientAuth]).Cert),
            _ => "",
        };
        if (how == "expired")
            _pki.Replace(server, _pki.Issue(ends: TimeSpan.FromMinutes(-1)));
        else if (how == "usage")
            _pki.Replace(server, _pki.Issue(usages: [TestPki.ClientAuth]));
        else
            _pki.Write(Path.GetFileName(server.Cert), broken);
        for (int i = 0; i < 3; i++)
        {
            using HttpClient client = host.NewClient(_pki);
            await AskAsync(client);
        }
        Assert.Single(host.Sink.All, line => line.StartsWith("refused a changed certificate", StringComparison.Ordinal) && line.Contains(text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task EncryptedKey_WithANewPassword_IsUsedOnceTheFileHasThat()
    {
        TestPair server = _pki.Encrypt(_pki.Issue(), "first");
        string passwords = _pki.Write("passwords", "first");
        await using TlsServer host =
            await TlsServer.StartAsync(new TlsSettings { CertFile = server.Cert, KeyFile = server.Key, KeyProtection = new(passwords) });
        async Task<int> CountReloadsAsync()
        {
            using HttpClient client = host.NewClient(_pki);
            await AskAsync(client);
            return host.Sink.All.Count(static line => line.StartsWith("reloaded certificate", StringComparison.Ordinal));
        }

        _pki.Replace(server, server);
        Assert.Equal(1, await CountReloadsAsync());
        _pki.Replace(server, _pki.Encrypt(_pki.Issue(), "second"));
        Assert.Equal(1, await CountReloadsAsync());
        _pki.Write("passwords", "second");
        Assert.Equal(2, await CountReloadsAsync());
        _pki.Replace(server, _pki.Issue());
        Assert.Equal(3, await CountReloadsAsync());

        Assert.Single(host.Sink.All, static line => line.Contains("this key is not encrypted", StringComparison.Ordinal));
    }

    /// <summary>The first stage of a change of CA: both are trusted. etcd reads the bundle once and needs a restart here.</summary>
    [Fact]
    public async Task CaBundle_Extended_LetsTheNewCasClientsIn()
    {
        TestPair server = _pki.Issue(), newClient = _next.Issue("new", [TestPki.ClientAuth]), oldClient = _pki.Issue("old", [TestPki.ClientAuth]);
        string bundle = _pki.Write("bundle.pem", _pki.CaPem);
        await using TlsServer host = await TlsServer.StartAsync(new TlsSettings { CertFile = server.Cert, KeyFile = server.Key, TrustedCaFile = bundle });
        using (HttpClient early = host.NewClient(_pki, newClient))
            await Assert.ThrowsAnyAsync<HttpRequestException>(() => AskAsync(early));
        _pki.Write("bundle.pem", _pki.CaPem + _next.CaPem);
        using (HttpClient both = host.NewClient(_pki, newClient))
            Assert.Contains("CN=new", await AskAsync(both), StringComparison.Ordinal);
        using (HttpClient old = host.NewClient(_pki, oldClient))
            Assert.Contains("CN=old", await AskAsync(old), StringComparison.Ordinal);
        _pki.Write("bundle.pem", _next.CaPem);
        using HttpClient late = host.NewClient(_pki, oldClient);
        await Assert.ThrowsAnyAsync<HttpRequestException>(() => AskAsync(late));
    }

    [Fact]
    public async Task Crl_Extended_RefusesTheRevokedOnly()
    {
        TestPair server = _pki.Issue(), ann = _pki.Issue("ann", [TestPki.ClientAuth]), bob = _pki.Issue("bob", [TestPki.ClientAuth]);
        await using TlsServer host = await TlsServer.StartAsync(
            new TlsSettings { CertFile = server.Cert, KeyFile = server.Key, TrustedCaFile = _pki.CaFile, CrlFile = _pki.Revoke("list.crl", "01") });
        using (HttpClient before = host.NewClient(_pki, ann))
            await AskAsync(before);
        _pki.Revoke("list.crl", ann.Serial);
        using (HttpClient after = host.NewClient(_pki, ann))
            await Assert.ThrowsAnyAsync<HttpRequestException>(() => AskAsync(after));
        using HttpClient other = host.NewClient(_pki, bob);
        Assert.Contains("CN=bob", await AskAsync(other), StringComparison.Ordinal);
    }

    /// <summary>Kubernetes mounts secrets so: the file's own link never changes, a link further down does.</summary>
    [Fact]
    [OnlyOn(OsKind.Unix, "symbolic links")]
    public async Task Certificate_BehindTurnedLink_IsSeen()
    {
        TestPair first = _pki.Issue(), second = _pki.Issue(hosts: ["127.0.0.1", "second.example"]);
        string mount = Path.Combine(_pki.Folder, "mount");
        foreach ((string name, TestPair pair) in new[] { ("one", first), ("two", second) })
        {
            Directory.CreateDirectory(Path.Combine(mount, name));
            File.Copy(pair.Cert, Path.Combine(mount, name, "tls.crt"));
            File.Copy(pair.Key, Path.Combine(mount, name, "tls.key"));
        }
        string data = Path.Combine(mount, "data");
        Directory.CreateSymbolicLink(data, Path.Combine(mount, "one"));
        File.CreateSymbolicLink(Path.Combine(mount, "tls.crt"), Path.Combine(data, "tls.crt"));
        File.CreateSymbolicLink(Path.Combine(mount, "tls.key"), Path.Combine(data, "tls.key"));
        await using TlsServer host = await TlsServer.StartAsync(
            new TlsSettings { CertFile = Path.Combine(mount, "tls.crt"), KeyFile = Path.Combine(mount, "tls.key") });
        Directory.Delete(data);
        Directory.CreateSymbolicLink(data, Path.Combine(mount, "two"));
        using HttpClient client = host.NewClient(_pki);
        await AskAsync(client);
        Assert.Contains(host.Sink.All, static line => line.StartsWith("reloaded certificate", StringComparison.Ordinal));
    }

    public void Dispose()
    {
        _pki.Dispose();
        _next.Dispose();
    }

    private static Task<string> AskAsync(HttpClient client) => client.GetStringAsync("/", TestContext.Current.CancellationToken);
}
