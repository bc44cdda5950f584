using System.Text.RegularExpressions;

namespace House;

/// <summary>A project's traits say what <c>./dev</c> installs. A gap in them would show only on a fresh machine.</summary>
public sealed partial class NeedsTests
{
    [Fact]
    public void EachPackageThatAProjectRequires_IsDeclared()
    {
        IEnumerable<string> declared =
            from path in Repository.Sources("tests")
            where Path.GetFileName(path) == "Traits.cs"
            from line in File.ReadLines(path)
            where line.Contains("Needs\"", StringComparison.Ordinal)
            from need in line.Split('"')[3].Split(' ')
            select $"{Path.GetFileName(Path.GetDirectoryName(path))} {need.Split(':', '@')[^1]}";
        IEnumerable<string> required =
            from path in Repository.Sources("tests")
            let project = Path.GetRelativePath(Repository.Combine("tests"), path).Split('/')[0]
            where !project.StartsWith("TestKit", StringComparison.Ordinal)
            from call in Requirement().Matches(File.ReadAllText(path))
            select $"{project} {(call.Groups["package"].Success ? call.Groups["package"].Value : "etcd-3.5")}";

        string missing = string.Join(", ", required.Except(declared));

        Assert.True(missing.Length == 0, $"add to the trait Needs in that project's Traits.cs: {missing}");
    }

    [GeneratedRegex("""RealTool\.Require((FromConda)?\("[^"]+", "(?<package>[a-z0-9.+-]+)"|Etcd35)""", RegexOptions.ExplicitCapture)]
    private static partial Regex Requirement();
}
