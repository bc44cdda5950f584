namespace House;

/// <summary><c>tests/quick.txt</c> chooses the tests of <c>./dev test --quick</c>.</summary>
public sealed class QuickListTests
{
    [Fact]
    public void EachName_IsThatOfAProjectClassOrTest() =>
        Assert.DoesNotContain(
            File.ReadLines(Repository.Combine("tests/quick.txt")),
            static line => line is [not '#', ..] && !Exists(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)));

    private static bool Exists(string[] words)
    {
        if (!File.Exists(Repository.Combine($"tests/{words[0]}/{words[0]}.csproj")))
            return false;
        if (words.Length == 1)
            return true;
        string[] name = words[1].Split('.');
        return Repository.Sources($"tests/{words[0]}").Select(File.ReadAllText).Any(source =>
            source.Contains($"class {name[0]}", StringComparison.Ordinal)
            && (name.Length == 1 || source.Contains($" {name[1]}(", StringComparison.Ordinal)));
    }
}
