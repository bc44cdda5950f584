using System.Text.RegularExpressions;
using Etcd.TestKit;

namespace Documents;

/// <summary>The <c>console</c> blocks of a guide in docs/ run as they are printed, in one shell, and print what the page shows.</summary>
public sealed partial class GuideTests
{
    private const string EndOfStep = "--- end of step ---";

    [Theory]
    [InlineData("start/getting-started.md")]
    [InlineData("secure/users.md")]
    public void Guide_EveryCommand_PrintsWhatThePageShows(string page)
    {
        _ = RealTool.Require("ip", "iproute2");
        string text = File.ReadAllText(Paths.Guide(page));
        Match[] steps = [.. Block().Matches(text).SelectMany(static block => Command().Matches(block.Value))];
        Assert.NotEmpty(steps);

        string[] outputs = Run(steps.Select(static step => step.Groups["command"].Value)).Split(EndOfStep);

        Assert.All(steps.Zip(outputs), static pair =>
        {
            string[] expected = [.. pair.First.Groups["output"].Captures.Select(static line => line.Value)];
            string? missing = ExpectedOutput.FirstMissing(expected, pair.Second);
            Assert.True(missing is null, $"{pair.First.Groups["command"].Value}\nprinted no line \"{missing}\":\n{pair.Second}");
        });
    }

    /// <summary>In namespaces of their own, the default ports are free, and the servers exit with the shell.</summary>
    private static string Run(IEnumerable<string> commands)
    {
        using var folder = new TempDirectory();
        string script = "exec 2>&1; ip link set lo up\n"
            + string.Concat(commands.Select(static command => $"{command}\necho {EndOfStep}\n"));
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["PATH"] = Paths.OurPrograms,
            ["ETCDCTL_DIAL_TIMEOUT"] = "30s",
            ["ETCDCTL_COMMAND_TIMEOUT"] = "30s",
        };
        string[] isolated = ["unshare", "--net", "--pid", "--fork", "--mount-proc", "--kill-child", "/bin/bash", "-c", script];
        return RealTool.Run("/usr/bin/env", isolated, directory: folder.Path, environment: environment).Succeeded().Output;
    }

    [GeneratedRegex("```console\n[^`]+```")]
    private static partial Regex Block();

    [GeneratedRegex(@"^\$ (?<command>(.*\\\n)*.*)\n((?<output>[^$`\n].*)\n)*", RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex Command();
}
