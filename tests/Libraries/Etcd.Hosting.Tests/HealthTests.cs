using System.Net;
using System.Net.Sockets;
using Etcd.Doctor;
using Etcd.Doctor.Facts;
using Etcd.Doctor.Reading;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Platform;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Health;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests;

/// <summary>What a running member's own checks find, as doctor reads it.</summary>
public sealed class HealthTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    private string Settings => $"""
        data-dir: {_folder.Combine("data")}
        listen-client-urls: http://127.0.0.1:0
        advertise-client-urls: http://127.0.0.1:1
        listen-peer-urls: http://127.0.0.1:0
        audit-log-path: {(Os.IsLinux ? _folder.Combine("log/audit.log") : "")}
        limits-file: {_folder.Combine("limits")}
        unsafe-no-fsync: true

        """;

    public void Dispose() => _folder.Dispose();

    [Theory, SystemTest]
    [InlineData("key", null, "encryption", "could not start again: its encryption key is missing, wrong or out of reach")]
    [InlineData("key", "ffeeddccbbaa99887766554433221100ffeeddccbbaa99887766554433221100", "encryption", "wrong encryption key")]
    [InlineData("etcd.yaml", null, "start", "could not start again: something that its settings name is missing or invalid")]
    [InlineData("etcd.yaml", "election-timeout: soon", "start", "election-timeout")]
    [InlineData("etcd.yaml", "encryption-key: ''", "start", "this member's data is encrypted, and no key was given")]
    [InlineData("etcd.yaml", "listen-metrics-urls: http://192.0.2.1:2381", "start", "192.0.2.1 is not an address of this machine")]
    [InlineData("data/audit/signing.key", "garbage", "start", "the audit signing key")]
    [InlineData("log", "", "start", "log is not a folder")]
    [InlineData("limits", "nonsense", "start", "--limits-file")]
    [InlineData("data/member/wal", "", "start", "wal is a file")]
    [InlineData("data/member/snap/db", null, "start", "the files are gone from its data directory")]
    public async Task FileThatAStartNeeds_IsGoneOrWrong_DoctorSaysSoAtOnce(string name, string? content, string check, string expected)
    {
        await using EtcdServer server = await StartAsync();
        Directory.Move(_folder.Combine(name), _folder.Combine("aside"));
        if (content is not null)
            Write(name, name == "etcd.yaml" ? Settings + content : content);

        await AssertErrorAsync(server, check, expected);
    }

    [Theory, SystemTest]
    [InlineData("data/member/snap")]
    [InlineData("data/member/wal")]
    public async Task Folder_ReplacedByACopy_IsAnError(string name)
    {
        await using EtcdServer server = await StartAsync();
        Directory.Move(_folder.Combine(name), _folder.Combine("aside"));
        RealTool.Run("cp", ["-a", _folder.Combine("aside"), _folder.Combine(name)]).Succeeded();

        await AssertErrorAsync(server, "start", "is not the one in use");
    }

    [Fact]
    public async Task ProxyFolder_BesideTheMember_IsAnError()
    {
        await using EtcdServer server = await StartAsync();
        Directory.CreateDirectory(_folder.Combine("data/proxy"));

        await AssertErrorAsync(server, "start", "both member and proxy");
    }

    [Fact]
    public async Task ListenAddress_AddedToTheConfigFileAndTaken_IsAnError()
    {
        await using EtcdServer server = await StartAsync();
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        Write("etcd.yaml", $"{Settings}listen-metrics-urls: http://{other.LocalEndpoint}");

        await AssertErrorAsync(server, "start", $"another process listens on {other.LocalEndpoint}");
    }

    [Theory]
    [InlineData("127.0.0.1", "127.0.0.2", true)]
    [InlineData("127.0.0.1", "127.0.0.1", false)]
    [InlineData("127.0.0.2", "127.0.0.2", false)] // It has worked like this, as behind a proxy.
    public async Task PeerCertificate_ThatLosesTheMembersAddress_IsAnError(string firstHost, string nextHost, bool isError)
    {
        using var pki = new TestPki();
        TestPair first = pki.Issue("first", hosts: [firstHost]), next = pki.Issue("next", hosts: [nextHost]);
        await using EtcdServer server = await StartAsync($"""
            initial-advertise-peer-urls: https://127.0.0.1:3
            initial-cluster: default=https://127.0.0.1:3
            peer-transport-security:
              cert-file: {first.Cert}
              key-file: {first.Key}
              trusted-ca-file: {pki.CaFile}
            """);
        await AddLearnerAsync(server);

        File.Copy(next.Cert, first.Cert, overwrite: true);
        File.Copy(next.Key, first.Key, overwrite: true);
        await Task.Delay(HealthChecks.RefreshPause * 1.1, TestContext.Current.CancellationToken);

        Assert.Equal(
            isError ? [(Severity.Error, "x509: certificate is valid for 127.0.0.2, not 127.0.0.1")] : [],
            (await ReadAsync(server)).Problems.Where(static found => found.Check == "start-files")
                .Select(static found => (found.Problem.Level, found.Problem.Cause)));
    }

    [Fact]
    public async Task ForceNewCluster_LeftInTheConfigFile_IsAnErrorOnceThereIsAnotherMember()
    {
        await using EtcdServer server = await StartAsync("force-new-cluster: true\n");
        await AddLearnerAsync(server);

        await AssertErrorAsync(server, "start", "would remove all other members at its next start");
    }

    [Fact]
    public async Task ForceNewCluster_AsAFlag_IsUnknownOnceThereIsAnotherMember()
    {
        string[] flags =
        [
            $"--data-dir={_folder.Combine("data")}", "--listen-client-urls=http://127.0.0.1:0", "--advertise-client-urls=http://127.0.0.1:1",
            "--listen-peer-urls=http://127.0.0.1:0", "--unsafe-no-fsync", "--force-new-cluster",
        ];
        ServerOptions options = CommandLine.Parse(flags, new Dictionary<string, string>(StringComparer.Ordinal)).Options;
        await using EtcdServer server = await EtcdServer.StartAsync(options, Logger.None, TestContext.Current.CancellationToken);
        await AddLearnerAsync(server);

        Assert.Contains((await ReadAsync(server)).Problems, static found => found is
        {
            Risk: HealthRisk.Restart,
            Problem: { Level: Severity.Unknown, Cause: "it was started with --force-new-cluster or ETCD_FORCE_NEW_CLUSTER" },
        });
    }

    [Fact]
    public void Monitor_LogsEachProblemOnce_AndPutsTheWorstIntoTheStatus()
    {
        List<HealthProblem> problems = [];
        var checks = new HealthChecks();
        checks.Add("toy", HealthRisk.Service, () => problems);
        using var lines = new MemoryStream();
        var monitor = new HealthMonitor(
            checks, TimeProvider.System, new Logger(new ZapSink([lines], console: true), LogLevel.Info, TimeProvider.System));
        problems.AddRange(
            [new(Severity.Unknown, "cannot tell") { Fix = "look" }, new(Severity.Error, "is broken") { Fix = "repair it" }]);
        monitor.Look();
        Assert.DoesNotContain("cannot tell", System.Text.Encoding.UTF8.GetString(lines.ToArray()), StringComparison.Ordinal);
        monitor.Look();
        Assert.Equal("running, but this member is broken (and 1 more); see etcdctl doctor", monitor.Status);
        problems.Clear();
        monitor.Look();
        Assert.Equal("serving clients", monitor.Status);
        string[] logged = System.Text.Encoding.UTF8.GetString(lines.ToArray()).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(4, logged.Length);
        Assert.Contains("health check failed: this member is broken", logged[0], StringComparison.Ordinal);
    }

    private async Task<EtcdServer> StartAsync(string moreSettings = "")
    {
        Write("key", "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff");
        Write("limits", "# none");
        Directory.CreateDirectory(_folder.Combine("log"));
        Write("etcd.yaml", $"{Settings}encryption-key: file:{_folder.Combine("key")}\n{moreSettings}");
        ParsedCommandLine parsed =
            CommandLine.Parse([$"--config-file={_folder.Combine("etcd.yaml")}"], new Dictionary<string, string>(StringComparer.Ordinal));
        Assert.Null(parsed.Failure);
        EtcdServer server = await EtcdServer.StartAsync(parsed.Options, Logger.None, TestContext.Current.CancellationToken);
        Assert.DoesNotContain(
            (await ReadAsync(server)).Problems, static found => found is { Risk: HealthRisk.Restart, Problem.Level: Severity.Error });
        return server;
    }

    private static async Task AddLearnerAsync(EtcdServer server)
    {
        using var http = new HttpClient();
        using var learner = new StringContent("""{"peerURLs": ["http://127.0.0.1:2"], "isLearner": true}""");
        using HttpResponseMessage added = await http.PostAsync(
            new Uri($"http://{server.ClientEndPoints[0]}/v3/cluster/member/add"), learner, TestContext.Current.CancellationToken);
        added.EnsureSuccessStatusCode();
    }

    private static async Task AssertErrorAsync(EtcdServer server, string check, string expected)
    {
        await Task.Delay(HealthChecks.RefreshPause * 1.1, TestContext.Current.CancellationToken);
        var facts = new ClusterFacts { AskedAt = DateTimeOffset.UtcNow, Members = [await ReadAsync(server)] };
        Finding finding = Assert.Single(Diagnosis.Of(facts, ["etcdctl"]).Findings, finding => finding.Check == check);
        Assert.Equal(Severity.Error, finding.Severity);
        Assert.Contains(expected, finding.Message, StringComparison.Ordinal);
        Assert.NotEmpty(finding.Fix);
    }

    private static async Task<MemberFacts> ReadAsync(EtcdServer server)
    {
        using var reader = new MemberReader(tls: null, TimeSpan.FromSeconds(30), TimeProvider.System) { RefreshesChecks = true };
        MemberFacts facts;
        do
            facts = await reader.ReadAsync(
                new MemberFacts { Endpoint = $"http://{server.ClientEndPoints[0]}" }, TestContext.Current.CancellationToken);
        while (facts.Problems.Any(static found => found.Problem.Summary.StartsWith("has not finished", StringComparison.Ordinal)));
        return facts;
    }

    private void Write(string name, string content)
    {
        File.WriteAllText(_folder.Combine(name), content);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(_folder.Combine(name), UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }
}
