using System.Security.Cryptography;
using System.Text.Json;
using Etcd.Certificates.Keys;
using Etcd.Foundation.Health;
using Etcd.Foundation.Platform;
using Etcd.Pki.Checking;
using Etcd.Pki.Requests;
using Etcd.Pki.Signing;
using Etcd.Pki.Text;
using Etcd.TestKit;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Pki.Tests.Checking;

/// <summary>Prepared mistakes and what the check says of them. Mistakes that need a running member are in Etcdctl.Tests.</summary>
public sealed class PkiCheckTests : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly FakeTimeProvider _clock = new(TestAuthority.Today);
    private readonly TestAuthority _ca;

    public PkiCheckTests()
    {
        _ca = new TestAuthority(_clock);
        Write("ca.pem", _ca.Pem);
    }

    public void Dispose()
    {
        _ca.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Check_GoodFiles_OnlyFine()
    {
        Issue("server", ["10.0.0.1"], "server auth", "client auth");
        Issue("peer", ["10.0.0.1"], "server auth", "client auth");
        Issue("client", [], "client auth");
        IReadOnlyList<Finding> findings = await CheckAsync(hosts: ["10.0.0.1"]);
        Assert.All(findings, static finding => Assert.Equal(Severity.Ok, finding.Level));
        Assert.Equal(4, findings.Count);
    }

    [Fact]
    public async Task Check_OtherLabels_CountAsForTheServer()
    {
        Issue("server", ["10.0.0.1"], "server auth", "client auth");
        Write("ca.pem", Read("ca.pem").Replace("CERTIFICATE", "ROOT", StringComparison.Ordinal));
        Assert.All(await CheckAsync(), static finding => Assert.Equal(Severity.Ok, finding.Level));

        Write("server.pem", Read("server.pem").Replace("CERTIFICATE", "X509 CERTIFICATE", StringComparison.Ordinal));
        AssertError(await CheckAsync(), "server.pem", "under another label", "CERTIFICATE");
    }

    [Fact]
    public async Task Check_ClientCertificateAsServer_NamesTheUsage()
    {
        Issue("server", ["10.0.0.1"], "client auth");
        AssertError(await CheckAsync(), "server.pem", "lacks the usage \"server auth\"", "-profile=server");
    }

    [Fact]
    public async Task Check_ServerCertificateAsPeer_NamesTheUsage()
    {
        Issue("member1", ["10.0.0.1"], "server auth");
        AssertError(await CheckAsync(), "member1.pem", "lacks the usage \"client auth\"", "-profile=peer");
    }

    [Fact]
    public async Task Check_ServerWithoutClientUsage_OnlyWarnsOfTheGateway()
    {
        Issue("server", ["10.0.0.1"], "server auth");
        Finding finding = Assert.Single(await CheckAsync(), static finding => finding.Level != Severity.Ok);
        Assert.Equal(Severity.Warning, finding.Level);
        Assert.Contains("gateway", finding.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Check_AddressMissing_NamesItAndTheCommand()
    {
        Issue("server", ["127.0.0.1", "a.example"], "server auth", "client auth");
        AssertError(await CheckAsync(hosts: ["10.0.0.1", "127.0.0.1", "A.example"]), "server.pem", "is valid for 127.0.0.1, a.example, not for 10.0.0.1", "-hostname=127.0.0.1,a.example,10.0.0.1");
    }

    [Fact]
    public async Task Check_NoNames_SaysThatTheCommonNameDoesNotCount()
    {
        Issue("server", [], "server auth", "client auth");
        AssertError(await CheckAsync(), "server.pem", "common name \"server\" is not looked at", "-hostname=ADDRESS");
    }

    [Fact]
    public async Task Check_KeyOfAnother_NamesThePair()
    {
        Issue("server", ["10.0.0.1"], "server auth", "client auth");
        Issue("client", [], "client auth");
        Write("server-key.pem", Read("client-key.pem"));
        File.Delete(P("client-key.pem"));
        File.Delete(P("client.pem"));
        AssertError(await CheckAsync(), "server-key.pem", "is not the key of " + P("server.pem"), "cfssl gencert");
    }

    [Fact]
    public async Task Check_Expired_SaysWhenAndHowLongAgo()
    {
        Issue("client", [], "client auth");
        _clock.Advance(TimeSpan.FromDays(365 + 10));
        AssertError(await CheckAsync(), "client.pem", "expired on 2031-01-02", "cfssl sign");
    }

    [Fact]
    public async Task Check_LifeOutsideTheCas_BlamesTheDatesOnly()
    {
        _clock.AdjustTime(_clock.GetUtcNow() - TimeSpan.FromDays(400)); // Over before the CA began.
        Issue("client", [], "client auth");
        _clock.Advance(TimeSpan.FromDays(400));
        IReadOnlyList<Finding> findings = await CheckAsync();
        AssertError(findings, "client.pem", "expired on", "cfssl sign");
        Assert.Single(findings, static finding => finding.Level == Severity.Error);
    }

    [Fact]
    public async Task Check_FilesOfASetUp_CommandsNameItsAuthority()
    {
        // As etcdctl pki up lays them out: a member has a copy of ca.pem, the key is in the folder ca beside it.
        Directory.CreateDirectory(P("ca"));
        Directory.CreateDirectory(P("a b/ssl"));
        Write("ca/ca.pem", _ca.Pem);
        Write("ca/ca-key.pem", _ca.KeyPem);
        Write("ca/config.json", "{}");
        Write("a b/ssl/ca.pem", _ca.Pem);
        (string certificate, _) = _ca.Issue("server", ["10.0.0.1"], ["client auth"]);
        Write("a b/ssl/server.pem", certificate);
        IReadOnlyList<Finding> findings = await new PkiCheck(_clock).RunAsync(new CheckRequest { Files = [P("a b")] }, TestContext.Current.CancellationToken);
        AssertError(findings, "server.pem", "lacks the usage \"server auth\"", Foundation.PosixShell.Quote(P("a b/ssl/server.pem")));
        string fix = findings.Single(static finding => finding.Level == Severity.Error).Fix;
        foreach ((string flag, string file) in new[] { ("-ca=", "ca/ca.pem"), ("-ca-key=", "ca/ca-key.pem"), ("-config=", "ca/config.json") })
        {
            string rest = fix.Split(flag)[1];
            Assert.Equal(P(file), Path.GetFullPath(rest[0] == '\'' ? rest.Split('\'')[1] : rest.Split(' ')[0]));
        }
    }

    [Fact]
    public async Task Check_NotYetValid_SuspectsTheClock()
    {
        Issue("client", [], "client auth");
        _clock.AdjustTime(_clock.GetUtcNow() - TimeSpan.FromDays(2));
        IReadOnlyList<Finding> findings = await CheckAsync();
        AssertError(findings, "client.pem", "is not valid before 2030-01-02", "timedatectl");
    }

    [Fact]
    public async Task Check_ExpiresSoon_Warns()
    {
        Issue("client", [], "client auth");
        _clock.Advance(TimeSpan.FromDays(350));
        Assert.Contains(await CheckAsync(), static finding => finding is { Level: Severity.Warning } && finding.Message.Contains("expires on", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Check_IssuerUnknown_NamesIt()
    {
        using var other = new TestAuthority(_clock, "somebody else");
        (string certificate, string key) = other.Issue("client", [], "client auth");
        Write("client.pem", certificate);
        Write("client-key.pem", key);
        AssertError(await CheckAsync(), "client.pem", "is from \"CN=somebody else\", which is not among the CAs given", "trust the CA");
    }

    [Fact]
    public async Task Check_CaMadeAgain_IsToldApartFromUnknown()
    {
        Issue("client", [], "client auth");
        using var again = new TestAuthority(_clock);
        Write("ca.pem", again.Pem);
        AssertError(await CheckAsync(), "client.pem", "did not sign it: has that CA been made again since?", "issue it again");
    }

    [Fact]
    public async Task Check_EncryptedKey_AsksForItsPassword()
    {
        Issue("server", ["10.0.0.1"], "server auth", "client auth");
        using PrivateKey key = PrivateKeyReader.Read(Read("server-key.pem"));
        Write("server-key.pem", key.Key.ExportEncryptedPkcs8PrivateKeyPem("x", new PbeParameters(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1000)));
        AssertError(await CheckAsync(), "server-key.pem", "is encrypted", "--key-password-file");
    }

    [Fact]
    public async Task Check_SelfSigned_IsNamed()
    {
        string made = SelfSigned();
        Write("server.pem", made);
        AssertError(await CheckAsync(), "server.pem", "is self-signed", "issue it from your CA");
    }

    [Fact]
    [OnlyOn(OsKind.Unix, "file modes")]
    public async Task Check_ReadableKey_Warns()
    {
        Issue("client", [], "client auth");
        File.SetUnixFileMode(P("client-key.pem"), (UnixFileMode)Convert.ToInt32("644", 8));
        Assert.Contains(await CheckAsync(), static finding => finding is { Level: Severity.Warning } && finding.Fix.StartsWith("chmod 600", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Check_DerMissingAndDamagedFiles_AreNamed()
    {
        Issue("client", [], "client auth");
        Write("client.der.crt", "\x30\x82 no pem");
        Write("damaged.pem", Read("client.pem").Replace("MII", "AAA", StringComparison.Ordinal));
        IReadOnlyList<Finding> findings = await new PkiCheck(_clock).RunAsync(
            new CheckRequest { Files = [P("client.der.crt"), P("damaged.pem"), P("nowhere.pem")] }, TestContext.Current.CancellationToken);
        AssertError(findings, "client.der.crt", "is not a PEM file", "openssl x509 -inform der");
        AssertError(findings, "damaged.pem", "has a damaged certificate", "copy");
        AssertError(findings, "nowhere.pem", "cannot be read", "ls -l");
    }

    [Fact]
    public async Task Check_Nothing_IsAnError() =>
        Assert.Equal(Severity.Error, Assert.Single(await new PkiCheck(_clock).RunAsync(new CheckRequest(), TestContext.Current.CancellationToken)).Level);

    [Fact]
    public async Task Check_UnreachableEndpoint_SaysWhatToLookAt()
    {
        IReadOnlyList<Finding> findings = await new PkiCheck(_clock).RunAsync(new CheckRequest { Endpoint = "https://127.0.0.1:1" }, TestContext.Current.CancellationToken);
        AssertError(findings, "https://127.0.0.1:1", "cannot be reached", "ss -ltnp");
        findings = await new PkiCheck(_clock).RunAsync(new CheckRequest { Endpoint = "127.0.0.1:1" }, TestContext.Current.CancellationToken);
        AssertError(findings, "127.0.0.1:1", "is not the URL", "https://");
    }

    [Fact]
    public async Task ToJson_Findings_ForScripts()
    {
        Issue("server", ["10.0.0.1"], "client auth");
        using JsonDocument json = JsonDocument.Parse(Finding.ToJson(await CheckAsync()));
        Assert.False(json.RootElement.GetProperty("ok").GetBoolean());
        JsonElement error = json.RootElement.GetProperty("findings").EnumerateArray().Single(static finding => finding.GetProperty("level").GetString() == "error");
        Assert.EndsWith("server.pem", error.GetProperty("subject").GetString(), StringComparison.Ordinal);
        Assert.NotEmpty(error.GetProperty("cure").GetString()!);
    }

    private static void AssertError(IReadOnlyList<Finding> findings, string file, string text, string fix)
    {
        string all = string.Concat(findings);
        Finding? finding = findings.FirstOrDefault(finding => finding.Level == Severity.Error
            && finding.Subject.EndsWith(file, StringComparison.Ordinal) && finding.Message.Contains(text, StringComparison.Ordinal));
        Assert.True(finding is not null, $"no error of {file} says \"{text}\":\n{all}");
        Assert.Contains(fix, finding.Fix, StringComparison.Ordinal);
    }

    private string SelfSigned()
    {
        using PrivateKey key = PrivateKey.Generate(KeySpec.Default);
        string csr = CsrBuilder.Create(new RequestSpec { CommonName = "server", Hosts = ["10.0.0.1"] }, key, PkiLog.Silent);
        return SelfSigner.Sign(csr, key, SelfSigner.DefaultProfile, _clock);
    }

    private async Task<IReadOnlyList<Finding>> CheckAsync(string[]? hosts = null) =>
        await new PkiCheck(_clock).RunAsync(new CheckRequest { Files = [_folder.Path], Hosts = hosts ?? [] }, TestContext.Current.CancellationToken);

    private void Issue(string name, string[] hosts, params string[] usages)
    {
        (string certificate, string key) = _ca.Issue(name, hosts, usages);
        Write(name + ".pem", certificate);
        Write(name + "-key.pem", key);
        if (Os.IsUnix)
            File.SetUnixFileMode(P(name + "-key.pem"), UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    private string P(string name) => _folder.Combine(name);

    private string Read(string name) => File.ReadAllText(P(name));

    private void Write(string name, string text) => File.WriteAllText(P(name), text);
}
