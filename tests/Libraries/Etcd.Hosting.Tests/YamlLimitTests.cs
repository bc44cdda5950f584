using Etcd.Settings;

namespace Etcd.Hosting.Tests;

/// <summary>The limits of the one YAML reader, at their edges.</summary>
public sealed class YamlLimitTests
{
    [Fact]
    public void Nesting_IsAllowedUpToTheLimit()
    {
        Assert.IsType<YamlList>(YamlReader.Read(Nest(YamlReader.MaxDepth, "x")));
        Assert.Throws<YamlLimitException>(static () => YamlReader.Read(Nest(YamlReader.MaxDepth + 1, "x")));
    }

    [Fact]
    public void Alias_IsAsDeepAsItsValue()
    {
        string anchored = $"a: &a {Nest(40, "x")}\nb: &b [*a]\nc: ";

        Assert.IsType<YamlMap>(YamlReader.Read(anchored + Nest(22, "*b")));
        Assert.Throws<YamlLimitException>(() => YamlReader.Read(anchored + Nest(23, "*b")));
    }

    [Theory]
    [InlineData("[{0}]", "keys and values")]
    [InlineData("\"{0}{0}{0}\"", "characters")]
    public void Alias_IsAsLargeAsItsValue(string value, string reason)
    {
        string text = $"a: &a {value.Replace("{0}", Repeat("x,", 1000), StringComparison.Ordinal)}\nb: [{Repeat("*a,", 1000)}]";

        Assert.Contains(reason, Assert.Throws<YamlLimitException>(() => YamlReader.Read(text)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Map_KeepsTheLastValueOfAKey_AndItsOwnOverAMergedOne()
    {
        var map = (YamlMap)((YamlList)YamlReader.Read("[&m {a: 1, d: 1}, {a: 2, b: 2, <<: *m, c: 2, b: 3}]")!).Items[1];

        Assert.Equal(["d=1", "a=2", "c=2", "b=3"], map.Pairs.Select(static pair => $"{pair.Key}={((YamlText)pair.Value).Value}"));
    }

    private static string Nest(int depth, string value) => Repeat("[", depth) + value + Repeat("]", depth);

    private static string Repeat(string text, int times) => string.Concat(Enumerable.Repeat(text, times));
}
