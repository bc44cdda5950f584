using System.Text.RegularExpressions;

namespace RepositoryRules;

/// <summary>What comments and documents point to is there.</summary>
public sealed partial class CitationTests
{
    [Fact]
    public void Comments_ThatCiteAFormat_NameAnExistingHeading()
    {
        (string File, Match Citation)[] citations =
        [
            .. Repository.Folders.SelectMany(Repository.Sources)
                .SelectMany(static file => Citation().Matches(LineOfComment().Replace(File.ReadAllText(file), " ")).Select(match => (file, match))),
        ];
        Assert.True(citations.Length > 100, $"only {citations.Length} citations were found: does the pattern still fit?");
        Assert.Empty(citations.SelectMany(static citation => citation.Citation.Groups["heading"].Captures
            .Where(heading => !Headings(Repository.Combine(citation.Citation.Groups["page"].Value)).Contains(heading.Value))
            .Select(heading => $"{Relative(citation.File)}: {citation.Citation.Groups["page"].Value}#{heading.Value}")));
    }

    [Fact]
    public void Comments_Sources_AreInTheRepository() =>
        Assert.Empty(Repository.Folders.SelectMany(Repository.Sources)
            .SelectMany(static file => Elsewhere().Matches(File.ReadAllText(file)).Select(match => $"{Relative(file)}: {match.Value}; cite docs/formats")));

    [Fact]
    public void Comments_ThatNameAPage_NameAnExistingOne() =>
        Assert.Empty(Repository.Folders.SelectMany(Repository.Sources)
            .SelectMany(static file => Page().Matches(File.ReadAllText(file)).Select(match => (File: file, Page: match.Groups["page"].Value)))
            .Where(static citation => !File.Exists(Repository.Combine(citation.Page)))
            .Select(static citation => $"{Relative(citation.File)}: {citation.Page}"));

    [Fact]
    public void Documents_Links_LeadToFilesAndHeadings() =>
        Assert.Empty(Repository.Documents().SelectMany(static file => Link().Matches(File.ReadAllText(file))
            .Where(link => !LeadsSomewhere(file, link.Groups["path"].Value, link.Groups["heading"].Value))
            .Select(link => $"{Relative(file)}: {link.Value}")));

    [Fact]
    public void Claims_InTheHealthPage_NameExistingTests()
    {
        string sources = string.Concat(Repository.Sources("tests").Select(File.ReadAllText));
        string[] names =
        [
            .. File.ReadLines(Repository.Combine("docs/internals/health.md")).SkipWhile(static line => line != "## What says ok")
                .Where(static line => line.EndsWith("` |", StringComparison.Ordinal))
                .SelectMany(static row => row.Split('|')[^2].Split(',', StringSplitOptions.TrimEntries))
                .Select(static name => name.Trim('`')),
        ];
        Assert.NotEmpty(names);
        Assert.DoesNotContain(names, name => !sources.Contains($"class {name}", StringComparison.Ordinal)
            && !sources.Contains($" {name}(", StringComparison.Ordinal));
    }

    private static bool LeadsSomewhere(string from, string path, string heading)
    {
        string target = path.Length == 0 ? from : Path.Combine(Path.GetDirectoryName(from)!, path);
        return heading.Length == 0 ? Path.Exists(target) : Headings(target).Contains(heading);
    }

    /// <summary>The headings of a page, spelled as links spell them.</summary>
    private static HashSet<string> Headings(string page) =>
        File.Exists(page)
            ? [.. Heading().Matches(File.ReadAllText(page)).Select(static match => NotInLinks().Replace(match.Groups["text"].Value.ToLowerInvariant(), "").Replace(' ', '-'))]
            : [];

    private static string Relative(string path) => Path.GetRelativePath(Repository.Root, path);

    [GeneratedRegex(@"(?<page>docs/formats/\w+\.md)(#(?<heading>[\w-]+))?(,? (and )?#(?<heading>[\w-]+))*", RegexOptions.ExplicitCapture)]
    private static partial Regex Citation();

    [GeneratedRegex(@"//[^\n""]*?(?<![\w./-])(?<page>[\w./-]+\.md)\b", RegexOptions.ExplicitCapture)]
    private static partial Regex Page();

    [GeneratedRegex(@"\n\s*//+\s?")]
    private static partial Regex LineOfComment();

    [GeneratedRegex(@"\b[Ss]pec (disk|peer|api|v2|pki)\b", RegexOptions.ExplicitCapture)]
    private static partial Regex Elsewhere();

    [GeneratedRegex(@"\]\((?!\w+:)(?<path>[^)#\s]*)(#(?<heading>[^)\s]+))?\)", RegexOptions.ExplicitCapture)]
    private static partial Regex Link();

    [GeneratedRegex(@"^#+ (?<text>.+)$", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex NotInLinks();
}
