using Etcd.TestKit;

namespace Packaging;

/// <summary>tests/results.sh, on which the verdict of CI rests.</summary>
public sealed class TestResultsTests
{
    [Theory]
    [InlineData("passed='2' failed='0' skipped='1' not-run='4'", "0", "2 passed, 0 failed, 1 skipped", 0)]
    [InlineData("errors='1' passed='2' failed='3'", "1", "2 passed, 4 failed, 0 skipped", 1)]
    [InlineData("passed='2' failed='0'", "134", "2 passed, 1 failed, 0 skipped", 1)]
    [InlineData("passed='0' not-run='4'", "0", "0 passed, 1 failed, 0 skipped", 1)]
    [InlineData(null, "124", "0 passed, 1 failed, 0 skipped", 1)]
    public void Total_CountsACrashOrAnEmptyRunAsAFailure(string? counts, string projectExitCode, string total, int exitCode)
    {
        using var folder = new TempDirectory();
        File.WriteAllText(folder.Combine("exit-code"), projectExitCode);
        if (counts is not null)
            File.WriteAllText(folder.Combine("results.xml"), $"<assemblies><assembly {counts.Replace('\'', '"')}></assembly></assemblies>");
        string script = Path.Combine(Packages.Sources, "../tests/results.sh");

        ToolResult result = RealTool.Run("/bin/bash", ["-euc", "source \"$0\"; report_total \"$1\"", script, folder.Path]);

        Assert.Equal((total, exitCode), (result.Output.Trim(), result.ExitCode));
    }
}
