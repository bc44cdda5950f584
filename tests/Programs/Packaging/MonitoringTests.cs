using System.Text.Json;
using System.Text.RegularExpressions;
using Etcd.TestKit;

namespace Packaging;

/// <summary>packaging/monitoring/, with Prometheus itself and three members.</summary>
public sealed partial class MonitoringTests : IDisposable
{
    private static readonly string s_rules = Path.Combine(Packages.Sources, "monitoring", "alerts.yml");

    private readonly Servers _servers = new();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    /// <summary>The examples span days, which takes 9 s on an idle machine, and over a minute beside the other tests.</summary>
    [Fact]
    public void Rules_OwnExamples_Fire()
    {
        string[] arguments = ["test", "rules", Path.ChangeExtension(s_rules, "test.yml")];
        ToolResult result = RealTool.Run(RealTool.Require("promtool", "prometheus"), arguments, limit: TimeSpan.FromMinutes(10));
        Assert.Contains("SUCCESS", result.Succeeded().Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("etcd_archive_newest_recoverable_timestamp_seconds{job=\"etcd\"}")]
    [InlineData("kube_cronjob_status_last_successful_time{cronjob=\"etcd-backup\"}")]
    public void Dashboard_AgeOfTheLastBackup_ComesFromTheArchiveOrTheCronJob(string series)
    {
        using var dashboard = JsonDocument.Parse(File.ReadAllText(Path.Combine(Packages.Sources, "monitoring", "grafana.json")));
        string query = dashboard.RootElement.GetProperty("panels").EnumerateArray()
            .Single(static panel => panel.GetProperty("title").ValueEquals("Age of the last backup"))
            .GetProperty("targets")[0].GetProperty("expr").GetString()!.Replace("$job", "etcd", StringComparison.Ordinal);
        File.WriteAllText(_servers.File("test.yml"), $$"""
            tests:
              - interval: 1m
                input_series:
                  - {series: '{{series}}', values: 45 45}
                  - {series: 'etcd_archive_newest_recoverable_timestamp_seconds{job="etcd",instance="new"}', values: 0 0}
                promql_expr_test: [{expr: '{{query}}', eval_time: 1m, exp_samples: [{labels: '{}', value: 15}]}]
            """);

        RealTool.Run(RealTool.Require("promtool", "prometheus"), ["test", "rules", _servers.File("test.yml")]).Succeeded();
    }

    [Fact]
    public void Manual_ExampleForPrometheus_IsValid()
    {
        string page = File.ReadAllText(Path.Combine(Packages.Sources, "..", "docs", "deploy/install.md"));
        File.WriteAllText(_servers.File("prometheus.yml"), page.Split("## Monitoring")[1].Split("```yaml\n")[1].Split("```")[0]);
        string[] check = ["check", "config", "--syntax-only", _servers.File("prometheus.yml")];

        RealTool.Run(RealTool.Require("promtool", "prometheus"), check).Succeeded();
    }

    [Fact]
    public void Rules_EachAlert_IsInTheRunbook()
    {
        string runbook = File.ReadAllText(Path.Combine(Packages.Sources, "..", "docs", "operate/troubleshooting.md"));
        Assert.All(Alert().Matches(File.ReadAllText(s_rules)), match => Assert.Contains($"`{match.Groups["name"].Value}`", runbook, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Cluster_MemberIsKilled_OnlyTheRightAlertsFire()
    {
        string prometheus = RealTool.Require("prometheus", "prometheus");
        int[] clients = [Ports.Next(), Ports.Next(), Ports.Next()], peers = [Ports.Next(), Ports.Next(), Ports.Next()];
        string cluster = string.Join(',', peers.Select(static (port, index) => $"m{index}=http://127.0.0.1:{port}"));
        var members = new ServerProcess[clients.Length];
        await File.WriteAllTextAsync(_servers.File("key"), $"{1:x64}", TestContext.Current.CancellationToken);
        for (int index = 0; index < clients.Length; index++)
        {
            string client = $"http://127.0.0.1:{clients[index]}", peer = $"http://127.0.0.1:{peers[index]}";
            members[index] = _servers.Start(OurProgram.Native("etcd"), "--name", $"m{index}", "--data-dir", _servers.File($"m{index}"), "--listen-client-urls", client, "--advertise-client-urls", client,
                "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", cluster, "--log-level", "error",
                "--audit-log-path", _servers.File($"audit{index}.log"), "--encryption-key", $"file:{_servers.File("key")}",
                "--archive-url", $"file://{Directory.CreateDirectory(_servers.File("archive")).FullName}");
        }
        int port = Ports.Next();
        // Two seconds stand for the minutes that a state must last.
        File.WriteAllText(_servers.File("alerts.yml"), Duration().Replace(File.ReadAllText(s_rules), "for: 2s"));
        File.WriteAllText(_servers.File("prometheus.yml"), $$"""
            global: {scrape_interval: 1s, evaluation_interval: 1s}
            rule_files: [alerts.yml]
            scrape_configs:
              - job_name: etcd
                static_configs: [{targets: [{{string.Join(',', clients.Select(static client => $"'127.0.0.1:{client}'"))}}]}]
            """);

        await _servers.WaitForAsync($"http://127.0.0.1:{clients[0]}/health", "true");
        _servers.Start(prometheus, $"--config.file={_servers.File("prometheus.yml")}", $"--storage.tsdb.path={_servers.File("series")}", $"--web.listen-address=127.0.0.1:{port}");
        await _servers.WaitForAsync($"http://127.0.0.1:{port}/api/v1/query?query=sum(sum_over_time(up[1m]))>=15", "value");
        Assert.Empty(await AlertsAsync(port));

        members[2].Kill();
        // The election in between may show for a moment as an alert that is pending.
        await Servers.WaitAsync(async () => (await AlertsAsync(port)).Order(StringComparer.Ordinal).SequenceEqual(["EtcdMemberDown firing", "EtcdPeerUnreachable firing"], StringComparer.Ordinal), "one member is down");

        members[1].Kill();
        await Servers.WaitAsync(async () => (await AlertsAsync(port)).Contains("EtcdNoQuorum firing", StringComparer.Ordinal), "no quorum");
        // The member takes an election timeout to notice, and has this metric only with a problem.
        await _servers.WaitForAsync($"http://127.0.0.1:{clients[0]}/metrics", "\netcd_health_problem_info");
        await AssertNamesAsync(clients[0]);
    }

    public void Dispose() => _servers.Dispose();

    /// <summary>A rule or a panel on a name that no member has would stay silent for ever.</summary>
    private async Task AssertNamesAsync(int client)
    {
        string metrics = await _servers.Http.GetStringAsync($"http://127.0.0.1:{client}/metrics", Cancelled);
        string used = File.ReadAllText(s_rules) + File.ReadAllText(Path.Combine(Packages.Sources, "monitoring", "grafana.json"));
        IEnumerable<string> missing = Metric().Matches(used).Select(static match => match.Value).Distinct(StringComparer.Ordinal).Where(name => !metrics.Contains($"\n{name}", StringComparison.Ordinal));
        // Only a member with an alarm, with a slow part, with --ca-dir or with TLS has these.
        // The last needs several users, and ShareTests reads it.
        Assert.Equal(
            [
                "etcd_debugging_server_alarms", "etcd_expiry_timestamp_seconds", "etcd_health_problem_delay_seconds",
                "etcd_pki_overdue_clients", "etcd_pki_renewal_failing", "etcd_server_share_ratio",
            ],
            missing.Order(StringComparer.Ordinal));
    }

    private async Task<string[]> AlertsAsync(int port)
    {
        using JsonDocument answer = JsonDocument.Parse(await _servers.Http.GetStringAsync($"http://127.0.0.1:{port}/api/v1/alerts", Cancelled));
        return [.. answer.RootElement.GetProperty("data").GetProperty("alerts").EnumerateArray()
            .Select(static alert => $"{alert.GetProperty("labels").GetProperty("alertname")} {alert.GetProperty("state")}").Distinct(StringComparer.Ordinal)];
    }

    [GeneratedRegex("alert: (?<name>.*)")]
    private static partial Regex Alert();

    [GeneratedRegex("for: [0-9]+[mh]")]
    private static partial Regex Duration();

    [GeneratedRegex(@"\b(etcd|process)_[a-z_]+\b|\bgrpc_server_[a-z_]+\b", RegexOptions.ExplicitCapture)]
    private static partial Regex Metric();
}
