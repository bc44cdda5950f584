namespace House;

/// <summary>Two lists choose tests by name: those of <c>./dev test --quick</c>, and the slow ones that CI runs in turn.</summary>
public sealed class TestListTests
{
    [Theory]
    [InlineData("tests/quick.txt", 0)]
    [InlineData("tests/rotating.txt", 1)]
    public void EachName_IsThatOfAProjectClassOrTest(string list, int projectColumn) =>
        Assert.DoesNotContain(
            File.ReadLines(Repository.Combine(list)),
            line => line is [not '#', ..] && !Exists(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[projectColumn..]));

    private static bool Exists(string[] words)
    {
        if (!File.Exists(Repository.Combine($"tests/{words[0]}/{words[0]}.csproj")))
            return false;
        if (words.Length == 1)
            return true;
        // A nested class is Outer+Inner, and a star stands for the rest of a test's name.
        string[] name = words[1].Split('.');
        string? test = name is [_, var pattern] ? $" {pattern}(".Split('*')[0] : null;
        return Repository.Sources($"tests/{words[0]}").Select(File.ReadAllText).Any(source =>
            name[0].Split('+').All(type => source.Contains($"class {type}", StringComparison.Ordinal))
            && (test is null || source.Contains(test, StringComparison.Ordinal)));
    }
}
