using System.Security.Cryptography;
using Etcd.Foundation.Metrics;
using Etcd.Hosting.Tests.Joining;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests;

public sealed class ReferencePageTests
{
    private const string MetricsIntroduction = """
        # Metrics

        What a member serves at `/metrics` with every feature on. Those that Go's etcd has keep its names and meaning. A metric with labels appears
        when it first has a value, and that of a feature only while the feature is on.
        [Monitoring](../deploy/install.md#monitoring) has alerts and a dashboard.

        """;

    [Fact]
    [OnlyOn(OsKind.Linux, "the audit log")]
    public async Task Metrics_OfAMemberWithEveryFeature_AreThoseOnThePage()
    {
        using var folder = new TempDirectory();
        string key = folder.Combine("key");
        await File.WriteAllTextAsync(key, RandomNumberGenerator.GetHexString(64), TestContext.Current.CancellationToken);
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync(
            $"--archive-url=file://{Directory.CreateDirectory(folder.Combine("archive"))}", $"--encryption-key=file:{key}");
        await cluster.StopAsync("a");
        cluster.Adjust = static options => options.Metrics = "extensive";
        await cluster.StartAsync("a");
        (MetricRegistry open, MetricRegistry forRoot) = cluster.ServerOf("a").Metrics;

        string page = $"{MetricsIntroduction}\n## For everybody\n\n{Table(open)}\n## For root and monitors\n\n"
            + "These name callers or files. They are served only on client URLs, and with authentication on only to root and to\n"
            + "[the role for monitoring](../secure/users.md#a-role-for-monitoring).\n\n"
            + Table(forRoot);

        Assert.Equal(page, GeneratedPage.Read("reference/metrics.md", page));
    }

    [Fact]
    [OnlyOn(OsKind.Linux, "etcd adopt and etcd rehearse")]
    public async Task SetupCommands_HelpTexts_AreThoseOnThePage()
    {
        await using var page = new StringWriter();
        await page.WriteAsync("# etcd\n\nThe commands that set up a member, as `--help` describes them. The server has [its flags](../flags.md).\n");
        foreach (string command in new[] { "init", "join", "adopt", "check", "secret", "rehearse" })
        {
            await page.WriteAsync($"\n## etcd {command}\n\n```\n");
            await page.WriteAsync(await Joining.ManagedCluster.RunAsync(command, "--help"));
            await page.WriteAsync("```\n");
        }

        Assert.Equal(page.ToString(), GeneratedPage.Read("reference/commands/etcd.md", page.ToString()));
    }

    private static string Table(MetricRegistry registry) => "| Metric | Type | Labels | Meaning |\n|---|---|---|---|\n" + string.Concat(
        registry.Descriptions.Select(static metric =>
            $"| `{metric.Name}` | {metric.Type} | {string.Join(", ", metric.Labels)} | {metric.Help.Replace('|', '/')} |\n"));
}
