using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests;

/// <summary>The example files of packaging/ are right, and say the same.</summary>
public sealed class PackagingTests
{
    private static readonly string s_folder = Path.GetFullPath(Path.Combine(Golden.Root, "..", "..", "packaging"));

    [Fact]
    public void Examples_EnvironmentAndConfigFile_SayTheSame()
    {
        var variables = File.ReadLines(Path.Combine(s_folder, "etcd.conf"))
            .Where(static line => line.StartsWith("ETCD_", StringComparison.Ordinal))
            .Select(static line => line.Split('=', 2))
            .ToDictionary(static parts => parts[0], static parts => parts[1].Trim('"'), StringComparer.Ordinal);
        ParsedCommandLine environment = CommandLine.Parse([], variables);
        ParsedCommandLine file = CommandLine.Parse(["--config-file", Path.Combine(s_folder, "etcd.yaml")], new Dictionary<string, string>(StringComparer.Ordinal));
        Assert.All([environment, file], static parsed =>
        {
            Assert.Null(parsed.Failure);
            Assert.DoesNotContain(parsed.Notices, static notice => notice.Level == LogLevel.Warn);
        });
        file.Options.ConfigFile = "";
        Assert.Equivalent(environment.Options, file.Options);
    }

    /// <summary>Go's etcd never reports to a watchdog, and must run under this unit on the way back.</summary>
    [Fact]
    public void Unit_LeavesTheWatchdogToTheServer()
    {
        string[] unit = File.ReadAllLines(Path.Combine(s_folder, "etcd.service"));
        Assert.DoesNotContain(unit, static line => line.StartsWith("WatchdogSec", StringComparison.Ordinal));
        Assert.Contains("Environment=REQUEST_WATCHDOG_SEC=60", unit);
    }

    /// <summary>systemd itself reads the unit.</summary>
    [Fact, SystemTest]
    public void Unit_Systemd_FindsNoFault()
    {
        string analyze = RealTool.Require("systemd-analyze", "systemd");
        using var folder = new TempDirectory();
        // It looks for the program and the user, which this machine need not have.
        string unit = File.ReadAllText(Path.Combine(s_folder, "etcd.service")).Replace("/usr/bin/etcd", "/bin/true", StringComparison.Ordinal);
        File.WriteAllText(folder.Combine("etcd.service"), unit);
        ToolResult result = RealTool.Run(analyze, ["verify", "--man=no", folder.Combine("etcd.service")]);
        Assert.Equal("", string.Join('\n', (result.Output + result.Error).Split('\n').Where(static line => line.Contains("etcd.service", StringComparison.Ordinal))));
    }
}
