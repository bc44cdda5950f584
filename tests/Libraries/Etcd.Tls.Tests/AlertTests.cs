using System.Text.RegularExpressions;
using Etcd.TestKit;
using Etcd.Tls.Tests.Support;

namespace Etcd.Tls.Tests;

/// <summary>What a refused client sees on the wire, asked of OpenSSL's client. The numbers are those of a real etcd 3.5.30 for the same
/// certificates.</summary>
[SystemTest]
public sealed partial class AlertTests : IDisposable
{
    private readonly TestPki _pki = new();
    private readonly TestPki _foreign = new();

    [Theory]
    [InlineData("-tls1_3", "none", 116)]
    [InlineData("-tls1_2", "none", 40)]
    [InlineData("-tls1_3", "usage", 42)]
    [InlineData("-tls1_2", "usage", 42)]
    [InlineData("-tls1_3", "expired", 45)]
    [InlineData("-tls1_2", "expired", 45)]
    [InlineData("-tls1_3", "early", 45)]
    [InlineData("-tls1_3", "foreign", 48)]
    [InlineData("-tls1_2", "foreign", 48)]
    [InlineData("-tls1_3", "revoked", 44)]
    [InlineData("-tls1_2", "revoked", 44)]
    [InlineData("-tls1_3", "name", 42)]
    [InlineData("-tls1_2", "name", 42)]
    [InlineData("-tls1_1", "good", 70)]
    [InlineData("-tls1_3", "alpn", 120)]
    [InlineData("-tls1_3", "good", 0)]
    [InlineData("-tls1_2", "good", 0)]
    public async Task Refusal_EachCause_HasEtcdsAlert(string version, string kind, int alert)
    {
        string[] client = [TestPki.ClientAuth];
        TestPair server = _pki.Issue();
        TestPair? mine = kind switch
        {
            "none" => null,
            "usage" => _pki.Issue("allowed", [TestPki.ServerAuth]),
            "expired" => _pki.Issue("allowed", client, ends: TimeSpan.FromMinutes(-1)),
            "early" => _pki.Issue("allowed", client, starts: TimeSpan.FromHours(1)),
            "foreign" => _foreign.Issue("allowed", client),
            "name" => _pki.Issue("stranger", client),
            _ => _pki.Issue("allowed", client),
        };
        await using TlsServer host = await TlsServer.StartAsync(new TlsSettings
        {
            CertFile = server.Cert,
            KeyFile = server.Key,
            TrustedCaFile = _pki.CaFile,
            AllowedCommonNames = ["allowed"],
            CrlFile = _pki.Revoke("list.crl", kind == "revoked" ? mine!.Serial : "01"),
        });
        ToolResult result = await AskAsync(host.Port, mine, version, kind == "alpn" ? ["-alpn", "gopher"] : []);
        Match seen = AlertNumber().Match(result.Error + result.Output);
        Assert.Equal(alert, seen.Success ? int.Parse(seen.Groups[1].Value) : 0);
        Assert.Equal(alert == 0, result.Output.Contains("HTTP/1.1 https CN=allowed", StringComparison.Ordinal));
    }

    /// <summary>Only who needs no certificate may go on with an old session: a session must not open a door that its certificate no longer opens.</summary>
    [Theory]
    [InlineData("-tls1_2")]
    [InlineData("-tls1_3")]
    public async Task Session_OfAClientWithCertificate_IsNotResumed(string version)
    {
        TestPair server = _pki.Issue(), mine = _pki.Issue("ann", [TestPki.ClientAuth]);
        var open = new TlsSettings { CertFile = server.Cert, KeyFile = server.Key };
        await using TlsServer anybody = await TlsServer.StartAsync(open);
        await using TlsServer mutual = await TlsServer.StartAsync(open with { TrustedCaFile = _pki.CaFile });
        foreach ((TlsServer host, string outcome) in new[] { (anybody, "Reused, TLS"), (mutual, "New, TLS") })
        {
            string session = Path.Combine(_pki.Folder, outcome);
            Assert.Contains("New, TLS", (await AskAsync(host.Port, mine, version, ["-sess_out", session])).Output, StringComparison.Ordinal);
            string[] resume = File.Exists(session) ? ["-sess_in", session] : [];
            ToolResult again = await AskAsync(host.Port, mine, version, resume);
            Assert.Contains(outcome, again.Output, StringComparison.Ordinal);
            Assert.Contains("HTTP/1.1 https", again.Output, StringComparison.Ordinal);
        }
    }

    /// <summary>The system's policy must not decide for us: what the flag offers is what is served.</summary>
    [Fact]
    public async Task CipherSuites_OnlyTheChosen_AreServed()
    {
        TestPair server = _pki.Issue();
        await using TlsServer host = await TlsServer.StartAsync(
            new TlsSettings { CertFile = server.Cert, KeyFile = server.Key, CipherSuites = ["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"] });
        Assert.Contains("https nobody", (await AskAsync(host.Port, null, "-tls1_2", ["-cipher", "ECDHE-ECDSA-AES128-GCM-SHA256"])).Output, StringComparison.Ordinal);
        ToolResult other = await AskAsync(host.Port, null, "-tls1_2", ["-cipher", "ECDHE-ECDSA-AES256-GCM-SHA384"]);
        Assert.Equal("40", AlertNumber().Match(other.Error + other.Output).Groups[1].Value);
        await host.Sink.ShowsAsync(static line => line.Contains("no cipher suite supported by both client and server", StringComparison.Ordinal));
    }

    public void Dispose()
    {
        _pki.Dispose();
        _foreign.Dispose();
    }

    private async Task<ToolResult> AskAsync(int port, TestPair? mine, string version, string[] more)
    {
        string openssl = RealTool.Require("openssl", "openssl");
        List<string> arguments = ["s_client", "-connect", $"127.0.0.1:{port}", "-CAfile", _pki.CaFile, "-ign_eof", version, .. more];
        if (mine is not null)
            arguments.AddRange(["-cert", mine.Cert, "-key", mine.Key]);
        return await Task.Run(() => RealTool.Run(openssl, arguments, "GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"), TestContext.Current.CancellationToken);
    }

    [GeneratedRegex("SSL alert number ([0-9]+)")]
    private static partial Regex AlertNumber();
}
