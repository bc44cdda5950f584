using Etcd.TestKit;

namespace Packaging;

/// <summary>How benchmarks/results.py writes its page, with commands that only print a table.</summary>
public sealed class ResultsPageTests : IDisposable
{
    private const string LongHeading = "\n## Runs that take hours\n";

    private const string Section = """
        Measured long ago.

        ```sh
        cat table
        ```
        <!-- rows: puts -->

        | old |

        """;

    private readonly TempDirectory _root = new();

    public ResultsPageTests()
    {
        Directory.CreateDirectory(_root.Combine("benchmarks"));
        Executable.Copy(Path.Combine(Packages.Sources, "..", "benchmarks", "results.py"), Script);
        File.WriteAllText(Page, Section + LongHeading + Section);
        Executable.Write(_root.Combine("etcd"), "#!/bin/sh\necho 'etcd Version: 1.2.3'\n");
    }

    private string Script => _root.Combine("benchmarks/results.py");

    private string Page => _root.Combine("benchmarks/RESULTS.md");

    [Theory]
    [InlineData(0)]
    [InlineData(1, "--long")]
    public void EachMode_WritesItsOwnPart_AndKeepsTheOther(int written, params string[] arguments)
    {
        File.WriteAllText(_root.Combine("table"), "| Case | ours | ratio |\n|---|---|---|\n| puts | 12345 | 2 |\n| gets | 1 | 1 |\n");

        Run(arguments).Succeeded();

        string[] parts = File.ReadAllText(Page).Split(LongHeading);
        Assert.Contains(" with 1.2.3 ", parts[written], StringComparison.Ordinal);
        Assert.EndsWith("-->\n\n| Case | ours | ratio |\n|---|---|---|\n| puts | 12,300 | 2 |\n", parts[written], StringComparison.Ordinal);
        Assert.Equal(Section, parts[1 - written]);
    }

    [Fact]
    public void Heading_WritesOnlyThatSection()
    {
        File.WriteAllText(_root.Combine("table"), "| Case | ours |\n|---|---|\n| puts | 1 |\n");
        string others = "## Second\n\n" + Section + LongHeading + Section;
        File.WriteAllText(Page, "## First one\n\n" + Section + others);

        Run(["First one"]).Succeeded();

        Assert.EndsWith("| puts | 1 |\n\n" + others, File.ReadAllText(Page), StringComparison.Ordinal);
    }

    [Fact]
    public void FailedCommand_LeavesThePageUnchanged()
    {
        ToolResult result = Run([]);

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("that command failed", result.Error, StringComparison.Ordinal);
        Assert.Equal(Section + LongHeading + Section, File.ReadAllText(Page));
    }

    public void Dispose() => _root.Dispose();

    private ToolResult Run(string[] arguments) => RealTool.Run(
        RealTool.Require("python3", "python3"), [Script, .. arguments],
        environment: new Dictionary<string, string> { ["OURS"] = "./etcd", ["THEIRS"] = "./etcd" });
}
