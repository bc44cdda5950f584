using System.Text.RegularExpressions;

namespace RepositoryRules;

/// <summary>Phrases that are wrong wherever they stand: in code, comments, messages or documents.</summary>
public sealed partial class WordingTests
{
    [Fact]
    public void Texts_Phrases_AreEnglish() =>
        Assert.Empty(Texts().SelectMany(static file => Wrong().Matches(File.ReadAllText(file))
            .Select(match => $"{Path.GetRelativePath(Repository.Root, file)}: \"{match.Value}\"; write {Right(match)}")));

    private static string Right(Match match) =>
        match.Groups["negation"].Success ? "\"is not a …\", \"there is no …\" or \"means no …\""
        : match.Groups["comparison"].Success ? "\"other than\""
        : match.Groups["possession"].Success ? "\"its own\" or \"this machine's\""
        : "\"what … is called\"";

    private static IEnumerable<string> Texts() =>
        new[] { "apps", "benchmarks", "sim", "src", "tests" }.SelectMany(Repository.Sources)
            .Where(static file => !file.EndsWith("WordingTests.cs", StringComparison.Ordinal))
            .Concat(Repository.Documents());

    [GeneratedRegex(
        @"(?<negation>(?<!\b([Tt]here|[Ww]here|[Ww]hile|[Ii]f|[Ww]hy)( really| still)? )\b(is|are|was|were) no (?!(longer|more|less|fewer|one|other|such|different|better|worse|older|newer|larger|smaller|greater|higher|lower|faster|slower)\b)\w+)"
            + @"|(?<comparison>something else than)|(?<possession>\b[Tt]he own\b)|\b[Hh]ow (it|he|she|they|this|that) (is|are) called\b",
        RegexOptions.ExplicitCapture)]
    private static partial Regex Wrong();
}
