namespace RepositoryRules;

public sealed class AdrIndexTests
{
    [Fact]
    public void EachDecision_IsInTheIndex()
    {
        string index = File.ReadAllText(Repository.Combine("docs/adr/README.md"));
        Assert.All(
            Directory.GetFiles(Repository.Combine("docs/adr"), "0*.md"),
            path => Assert.Contains($"({Path.GetFileName(path)})", index, StringComparison.Ordinal));
    }
}
