using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Etcd.Certificates.Verifying;
using Etcd.Foundation.Health;
using Etcd.Pki.Checking;
using Etcd.Pki.Cluster;
using Etcd.TestKit;

namespace Etcd.Tls.Tests.Verification;

/// <summary>Our verifier and real Go programs judge the same chains: with the same answers, and in the same words.</summary>
public sealed partial class ChainVerifierTests : IDisposable
{
    // Made once, because their RSA keys take seconds.
    private static readonly ChainCases s_cases = new();

    private readonly TempDirectory _folder = new();
    private readonly string _bundle;

    public ChainVerifierTests()
    {
        _bundle = Write("trusted.pem", string.Concat(s_cases.All.SelectMany(static chain => chain.Trusted).Select(static anchor => anchor.ExportCertificatePem() + "\n").Distinct(StringComparer.Ordinal)));
        Write("key.pem", s_cases.LeafKeyPem);
    }

    [Fact]
    public void Verify_EveryCase_IsAcceptedOrRefusedAsItSays()
    {
        foreach (string usage in (string[])[ChainVerifier.ServerUsage, ChainVerifier.ClientUsage])
            Assert.Empty(s_cases.All.Where(chain => (Judge(chain, usage) is null) != chain.IsAcceptedFor(usage)).Select(chain => $"{chain.Name}: {Judge(chain, usage) ?? "accepted"}"));
    }

    /// <summary>Not in the matrix: with such a certificate in its bundle Go's server does not start.</summary>
    [Fact]
    [OnlyOn(OsKind.Linux, "OpenSSL's curves")]
    public void Verify_KeyOnACurveThatGoDoesNotKnow_IsRefused()
    {
        using var maker = new CertificateMaker();
        X509Certificate2 root = maker.Root("secp256k1", CertificateMaker.UnknownCurveKey), leaf = maker.Make(new Traits(), root, CertificateMaker.UnknownCurveKey);
        Assert.StartsWith("x509: certificate signed by unknown authority", Refusal(leaf, root), StringComparison.Ordinal);
        root = maker.Root("ordinary");
        Assert.Equal("x509: unsupported elliptic curve", Refusal(maker.Make(new Traits { Key = CertificateMaker.UnknownCurveKey }, root), root));
    }

    /// <summary>Not in the matrix: Go's server cannot show such a certificate.</summary>
    [Fact]
    public void Verify_PolicyThatStandsThereTwice_IsRefused()
    {
        using var maker = new CertificateMaker();
        X509Certificate2 root = maker.Root("ordinary");
        Assert.Equal("x509: invalid certificate policies", Refusal(maker.Make(new Traits { MoreExtensions = [PolicyExtensions.Policies("1.2.3", "1.2.3")] }, root), root));
    }

    /// <summary>Not in the matrix: the packaged Go accepts it, newer ones do not.</summary>
    [Fact]
    public void Verify_WildcardThatCoversAnExcludedName_IsRefused()
    {
        using var maker = new CertificateMaker();
        X509Certificate2 root = maker.Root("excludes", traits: new Traits { IsAuthority = true, Permitted = [], Excluded = ["a.example.com"] });
        Assert.EndsWith(
            "DNS name \"*.example.com\" is excluded by constraint \"a.example.com\"", Refusal(maker.Make(new Traits { Hosts = ["127.0.0.1", "*.example.com"] }, root), root), StringComparison.Ordinal);
    }

    /// <summary>What <c>etcdctl pki check</c> calls an error is what fails.</summary>
    [Fact]
    public async Task PkiCheck_EveryCase_AgreesWithTheVerifier()
    {
        var differences = new List<string>();
        foreach (ChainCase chain in s_cases.All)
        {
            string server = Write("server.pem", chain.Pem), trusted = Write("ca.pem", string.Concat(chain.Trusted.DefaultIfEmpty(s_cases.All[0].Trusted[0]).Select(static anchor => anchor.ExportCertificatePem() + "\n")));
            IReadOnlyList<Finding> findings = await new PkiCheck(TimeProvider.System).RunAsync(
                new CheckRequest { Files = [server, trusted], Role = EtcdRole.Server, Hosts = [chain.Host] }, TestContext.Current.CancellationToken);
            if (findings.Any(static finding => finding.Level == Severity.Error) == chain.IsAccepted)
                differences.Add($"{chain.Name}: {string.Concat(findings)}");
        }
        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    /// <summary>Debian's server reads its certificate anew for each connection, so one server shows them all to Debian's client.</summary>
    [Fact, SystemTest]
    public async Task Verify_ServerCertificates_JudgedAsByDebiansEtcdctl()
    {
        ChainCase good = s_cases.All[0];
        string certificate = Write("served.pem", good.Pem);
        await using RealEtcd server = await RealEtcd.StartAsync(RealTool.RequireEtcd35("etcd"), _ => ["--cert-file", certificate, "--key-file", _folder.Combine("key.pem"), "--enable-v2"]);
        var differences = new List<string>();
        // Only root can give a process another hosts file.
        foreach (ChainCase chain in s_cases.All.Where(static chain => Environment.IsPrivilegedProcess || chain.Host is "127.0.0.1" or "localhost"))
        {
            Write("served.pem", chain.Pem);
            ToolResult answer = Ask(server, chain.Host, "--ca-file", _bundle);
            Compare(chain, Judge(chain, ChainVerifier.ServerUsage), answer.ExitCode == 0 ? null : answer.Error + answer.Output, differences);
        }
        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    [Fact, SystemTest]
    public async Task Verify_ClientCertificates_JudgedAsByDebiansServer()
    {
        ChainCase good = s_cases.All[0];
        string certificate = Write("served.pem", good.Pem), key = _folder.Combine("key.pem");
        await using RealEtcd server = await RealEtcd.StartAsync(
            RealTool.RequireEtcd35("etcd"), _ => ["--cert-file", certificate, "--key-file", key, "--client-cert-auth", "--trusted-ca-file", _bundle, "--enable-v2"]);
        var differences = new List<string>();
        foreach (ChainCase chain in s_cases.All)
        {
            int refusals = Refusals(server).Length;
            ToolResult answer = Ask(server, good.Host, "--ca-file", _bundle, "--cert-file", Write("client.pem", chain.Pem), "--key-file", key);
            // The client is told an alert only; the reason is in the server's log, a moment later.
            Compare(chain, Judge(chain, ChainVerifier.ClientUsage), answer.ExitCode == 0 ? null : NextRefusal(server, refusals), differences);
        }
        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    public void Dispose() => _folder.Dispose();

    /// <returns>The refusal, or null.</returns>
    private static string? Judge(ChainCase chain, string usage)
    {
        var trusted = new CertificatePool(s_cases.All.SelectMany(static each => each.Trusted));
        return ChainVerifier.Verify(chain.Leaf.RawDataMemory, new CertificatePool(chain.Sent), trusted, usage, usage == ChainVerifier.ServerUsage ? chain.Host : null, DateTime.UtcNow).Refusal?.Message;
    }

    private static string? Refusal(X509Certificate2 leaf, X509Certificate2 root) =>
        ChainVerifier.Verify(leaf.RawDataMemory, new CertificatePool(Array.Empty<X509Certificate2>()), new CertificatePool((X509Certificate2[])[root]), ChainVerifier.ServerUsage, "127.0.0.1", DateTime.UtcNow).Refusal?.Message;

    private static void Compare(ChainCase chain, string? ours, string? gos, List<string> differences)
    {
        bool isSame = ours is null ? gos is null : gos is not null && Timeless(gos).Contains(Timeless(ours), StringComparison.Ordinal);
        if (!isSame)
            differences.Add($"{chain.Name}\n  ours: {ours ?? "accepted"}\n  Go's: {gos ?? "accepted"}");
    }

    /// <summary>In a world of its own where every name of the cases leads here.</summary>
    private ToolResult Ask(RealEtcd server, string host, params string[] flags)
    {
        string[] command = [RealTool.RequireEtcd35("etcdctl"), "--endpoints", $"https://{host}:{server.ClientPort}", "--no-sync", .. flags, "ls"];
        if (host is not ("127.0.0.1" or "localhost"))
        {
            // Go's own resolver drops a final dot, and glibc's does not.
            string names = Write("hosts", $"127.0.0.1 localhost {host.TrimEnd('.')} {host}\n");
            command = [RealTool.Require("unshare", "util-linux"), "-m", "sh", "-c", $"mount --bind {names} /etc/hosts && exec \"$@\"", "sh", .. command];
        }
        return RealTool.Run(command[0], command[1..], environment: new Dictionary<string, string>(StringComparer.Ordinal) { ["ETCDCTL_API"] = "2" });
    }

    private static string NextRefusal(RealEtcd server, int known)
    {
        Wait.Until(() => Refusals(server).Length > known, "a line about the rejected connection");
        return Refusals(server)[known];
    }

    private static string[] Refusals(RealEtcd server) =>
        [.. server.Log.Split('\n').Where(static line => line.Contains("rejected connection", StringComparison.Ordinal)).Select(static line => line.Replace("\\\\\\\"", "\\\"", StringComparison.Ordinal).Replace("\\\"", "\"", StringComparison.Ordinal))];

    private static string Timeless(string text) => CurrentTime().Replace(text, "current time T");

    private string Write(string name, string text)
    {
        string path = _folder.Combine(name);
        File.WriteAllText(path + ".new", text);
        File.Move(path + ".new", path, overwrite: true);
        return path;
    }

    [GeneratedRegex(@"current time \S+", RegexOptions.None, 1000)]
    private static partial Regex CurrentTime();
}
