using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Pki.Cluster;
using Etcd.Pki.Text;
using Etcd.TestKit;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Pki.Tests.Cluster;

/// <summary>Whose key is where, who is revoked, and what becomes of a folder of the first release.</summary>
public sealed class WhoPassesTests : IDisposable
{
    private const string Two = "a=10.0.0.1,b=10.0.0.2", Three = Two + ",c=10.0.0.3";

    private readonly TempDirectory _temp = new();
    private readonly FakeTimeProvider _clock = new(TestAuthority.Today);

    private string Root => _temp.Combine("pki-one-ca");

    [Theory]
    [InlineData("app", "app")]
    [InlineData("../a", "..%2Fa")]
    [InlineData("..", "%..")]
    public void SecondClient_EvenWithForce_HasItsOwnKeyAndFolder(string name, string folder)
    {
        Apply(Plan(Two));
        string[] root = [Text("client/client.pem"), Text("client/client-key.pem")];
        ClusterPlan plan = Plan(Two) with { ClientName = name, IsForced = true };
        Apply(plan);
        Assert.Equal(root, (string[])[Text("client/client.pem"), Text("client/client-key.pem")]);
        Assert.NotEqual(root[1], Text($"clients/{folder}/client-key.pem"));
        Assert.Contains(
            $"clients/{folder}/client-key.pem", ClusterSetup.NextCommands(plan)[^1].Replace('\\', '/'), StringComparison.Ordinal);
    }

    [Fact]
    public void FirstClientsKey_WhoseCertificateWasDeleted_GoesToNoOtherName()
    {
        Apply(Plan(Two) with { ClientName = "app" });
        File.Delete(P("client/client.pem"));
        Apply(Plan(Two));
        Assert.NotEqual(Text("client/client-key.pem"), Text("clients/root/client-key.pem"));
    }

    [Fact]
    public void FurtherClients_AreRenewedAndRotated()
    {
        Apply(Plan(Two));
        Apply(Plan(Two) with { ClientName = "app", CertificateLife = TimeSpan.FromDays(31) });
        _clock.Advance(TimeSpan.FromDays(2));
        Assert.Contains(Apply(Plan(Two)), action => action.Path == P("clients/app/client.pem") && action.Outcome == SetupOutcome.Renewed);
        Rotate(peersOnly: false);
        Assert.True(Trusts("a/ssl/ca.pem", "clients/app/client.pem") && Trusts("clients/app/ca.pem", "a/ssl/server.pem"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void RemovedMember_AllItsCertificatesAreRevoked_AndItReturnsWithNewKeys(bool deletesFolder)
    {
        Apply(Plan(Three));
        byte[] first = Serial("c/ssl/peer.pem");
        Apply(Plan(Three + "/c.example"));
        byte[][] all = [first, Serial("c/ssl/peer.pem"), Serial("c/ssl/server.pem")];
        string key = Text("c/ssl/peer-key.pem");
        if (deletesFolder)
            Directory.Delete(P("c"), recursive: true);
        Assert.Contains(Apply(Plan(Two)), static action => action.Outcome == SetupOutcome.Revoked);
        Assert.All(all, serial => Assert.True(IsListed(serial)));
        Assert.Equal(["a", "b"], new ClusterLayout(Root).FindMembers());

        Apply(Plan(Three));
        Assert.NotEqual(key, Text("c/ssl/peer-key.pem"));
        Assert.True(IsListed(first));
        Assert.False(IsListed(Serial("c/ssl/peer.pem")) || IsListed(Serial("b/ssl/peer.pem")));
    }

    [Fact]
    public void MostMembersLeftOut_NobodyIsRevoked()
    {
        Apply(Plan(Three));
        Apply(Plan("a=10.0.0.1"));
        Assert.False(IsListed(Serial("b/ssl/peer.pem")));
        Assert.Contains("nobody was revoked", SetupAdvice.FindUnrevoked(Plan("a=10.0.0.1")), StringComparison.Ordinal);
    }

    [Fact]
    public void NewFolder_UsesThePackagedUnitAndItsDataDirectory()
    {
        Apply(Plan(Two));
        string unit = File.ReadAllText(Path.Combine(Golden.Root, "../../packaging/etcd.service"));
        Assert.Contains("ETCD_DATA_DIR=/var/lib/etcd/default\n", unit, StringComparison.Ordinal);
        Assert.Contains("ETCD_DATA_DIR=\"/var/lib/etcd/default\"", Text("a/etcd.conf"), StringComparison.Ordinal);
        Assert.False(File.Exists(P("a/etcd.service")));
        string end = "-m 700 -o etcd -g etcd /var/lib/etcd/default" + (OperatingSystem.IsWindows() ? '"' : '\'');
        Assert.EndsWith(end, ClusterSetup.NextCommands(Plan(Two))[0], StringComparison.Ordinal);
    }

    [Fact]
    public void OlderFolder_KeepsItsFiles_AndIsToldWhatToDo()
    {
        Golden.Unpack("pki-one-ca", _temp.Path);
        Dictionary<string, string> before =
            Directory.GetFiles(Root, "*", SearchOption.AllDirectories).ToDictionary(static path => path, File.ReadAllText);
        Assert.DoesNotContain(Apply(Plan(Two)), static action =>
            action.Path.EndsWith("/etcd.conf", StringComparison.Ordinal) && action.Reason.Length > 0);
        Assert.All(before, static file => Assert.Equal(file.Value, File.ReadAllText(file.Key)));
        Assert.Collection(
            ClusterSetup.Warnings(Plan(Two)),
            static warning => Assert.EndsWith("--peers --stage 1", warning, StringComparison.Ordinal),
            static warning => Assert.Contains("--switch-unit", warning, StringComparison.Ordinal));

        Apply(Plan(Three) with { IsForced = true });
        Rotate(peersOnly: false);
        Assert.Contains("ETCD_DATA_DIR=\"/var/lib/etcd\"", Text("a/etcd.conf"), StringComparison.Ordinal);
        Assert.True(Trusts("client/ca.pem", "c/ssl/peer.pem"));
    }

    [Fact]
    public void OlderFolder_AfterRotatingThePeers_IsLikeANewOne()
    {
        Golden.Unpack("pki-one-ca", _temp.Path);
        File.AppendAllText(P("b/etcd.conf"), "ETCD_LOG_LEVEL=debug");
        string[] client = [Text("client/ca.pem"), Text("client/client.pem")];
        Rotate(peersOnly: true);
        Assert.Equal(client, (string[])[Text("client/ca.pem"), Text("client/client.pem")]);
        Assert.True(Trusts("a/ssl/peer-ca.pem", "b/ssl/peer.pem") && Trusts("a/ssl/ca.pem", "b/ssl/peer.pem"));
        Assert.False(Trusts("a/ssl/peer-ca.pem", "client/client.pem"));
        Assert.Contains("peer-ca.pem\"\nETCD_LOG_LEVEL=debug\nETCD_CLIENT_CRL_FILE=", Text("b/etcd.conf"), StringComparison.Ordinal);
        Assert.All(
            Apply(Plan(Two)).Where(action => action.Path.StartsWith(P("a/etcd."), StringComparison.Ordinal)),
            static action => Assert.Equal((SetupOutcome.Kept, ""), (action.Outcome, action.Reason)));
    }

    public void Dispose() => _temp.Dispose();

    private void Rotate(bool peersOnly)
    {
        TimeSpan life = TimeSpan.FromDays(3650);
        _clock.Advance(TimeSpan.FromMinutes(1));
        var rotation = new CaRotation(Root, _clock, PkiLog.Silent);
        rotation.Begin(peersOnly, KeySpec.Default, life);
        rotation.Reissue(life);
        if (rotation.WaitsForRetire)
            rotation.Retire(life);
        rotation.DropOld();
    }

    private ClusterPlan Plan(string members) => new() { Members = ClusterMember.ParseList(members), Directory = Root };

    private IReadOnlyList<SetupAction> Apply(ClusterPlan plan) => new ClusterSetup(_clock, PkiLog.Silent).Apply(plan);

    private bool Trusts(string bundle, string file) =>
        CertificateReader.ReadAll(Text(bundle)).Any(ca => CertificateSignature.IsSignedBy(CertificateReader.ReadAll(Text(file))[0], ca));

    private byte[] Serial(string file)
    {
        using X509Certificate2 certificate = CertificateReader.ReadOne(Text(file));
        return certificate.SerialNumberBytes.ToArray();
    }

    private bool IsListed(byte[] serial) => File.ReadAllBytes(P("a/ssl/revoked.crl")).AsSpan().IndexOf(serial) >= 0;

    private string Text(string file) => File.ReadAllText(P(file));

    private string P(string file) => Path.Combine(Root, TempDirectory.Native(file));
}
