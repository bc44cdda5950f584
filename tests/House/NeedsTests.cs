using System.Text.RegularExpressions;

namespace House;

/// <summary><c>tests/needs.txt</c> says what <c>./dev</c> installs. A gap in it would show only on a fresh machine.</summary>
public sealed partial class NeedsTests
{
    [Fact]
    public void EachPackageThatAProjectRequires_IsDeclared()
    {
        string[] declared =
        [
            .. File.ReadLines(Repository.Combine("tests/needs.txt"))
                .Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
                .SelectMany(static words => words.Skip(1).Select(need => $"{words[0]} {need.Split(':', '@')[^1]}")),
        ];
        IEnumerable<string> required =
            from path in Repository.Sources("tests")
            let project = Path.GetRelativePath(Repository.Combine("tests"), path).Split('/')[0]
            where project != "TestKit"
            from call in Requirement().Matches(File.ReadAllText(path))
            select $"{project} {(call.Groups["package"].Success ? call.Groups["package"].Value : "etcd-3.5")}";

        string missing = string.Join(", ", required.Except(declared));

        Assert.True(missing.Length == 0, $"add to tests/needs.txt: {missing}");
    }

    [GeneratedRegex("""RealTool\.Require((FromConda)?\("[^"]+", "(?<package>[a-z0-9.+-]+)"|Etcd35)""", RegexOptions.ExplicitCapture)]
    private static partial Regex Requirement();
}
