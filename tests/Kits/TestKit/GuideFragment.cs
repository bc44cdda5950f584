using System.Text.RegularExpressions;

namespace Etcd.TestKit;

/// <summary>One block of C# in docs/start/dotnet.md.</summary>
/// <param name="Number">Its position in the guide, from 0.</param>
/// <param name="Packages">The list in its first line.</param>
public sealed partial record GuideFragment(int Number, string Packages, string Usings, string Statements, string Types)
{
    public static IReadOnlyList<GuideFragment> ReadAll()
    {
        string guide = File.ReadAllText(Path.Combine(Golden.Root, "../../docs/start/dotnet.md"));
        MatchCollection blocks = Block().Matches(guide);
        Assert.Equal(guide.Split("```csharp").Length - 1, blocks.Count);
        return [.. blocks.Select(static block => block.Groups).Select(static (parts, number) =>
            new GuideFragment(number, parts["packages"].Value, parts["usings"].Value, parts["statements"].Value, parts["types"].Value))];
    }

    [GeneratedRegex(
        @"^```csharp\n// Packages?: (?<packages>[^\n]+)\n(?<usings>(using [\w.]+;\n)*)(?<statements>.*?)(?<types>^(class|record) .*?)?^```",
        RegexOptions.Singleline | RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Block();
}
