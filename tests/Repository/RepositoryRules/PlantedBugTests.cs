using System.Text.RegularExpressions;

namespace RepositoryRules;

/// <summary>The bugs that the simulator can plant are those that the sources have a place for.</summary>
public sealed partial class PlantedBugTests
{
    [Fact]
    public void Bugs_OfTheSimulator_AreThoseInTheSources()
    {
        string[] simulator = [.. Repository.Sources("sim")];
        string Read(string file) => File.ReadAllText(simulator.Single(path => path.EndsWith(file, StringComparison.Ordinal)));
        IEnumerable<string> listed = Member().Matches(Read("PlantedBug.cs")).Select(static match => match.Groups["name"].Value);
        IEnumerable<string> onDisks = OnDisk().Matches(Read("ForgetfulDisk.cs")).Select(static match => match.Groups["name"].Value);
        IEnumerable<string> called = Repository.Sources("src").SelectMany(static path => Call().Matches(File.ReadAllText(path))).Select(static match => match.Groups["name"].Value);
        Assert.Equal(called.Distinct(StringComparer.Ordinal).Concat(onDisks).Order(StringComparer.Ordinal), listed.Where(static name => name != "None").Order(StringComparer.Ordinal));
    }

    /// <summary>Otherwise nobody could repeat the score that the README states.</summary>
    [Fact]
    public void Patches_OfEachRound_StillApply() => Assert.All(
        Directory.GetFiles(Repository.Combine("sim/bugs"), "*.patch", SearchOption.AllDirectories), static patch =>
        {
            foreach (string[] hunks in File.ReadAllText(patch).Split("\n--- a/").Skip(1).Select(static file => file.Split("\n@@ ")))
            {
                string source = File.ReadAllText(Repository.Combine(hunks[0].Split('\n')[0]));
                foreach (string[] lines in hunks.Skip(1).Select(static hunk => hunk.Split('\n')[1..]))
                {
                    IEnumerable<string> before = lines.Where(static line => line is [' ' or '-', ..]).Select(static line => line[1..]);
                    Assert.Contains(string.Join('\n', before), source, StringComparison.Ordinal);
                }
            }
        });

    [GeneratedRegex(@"^    (?<name>\w+),", RegexOptions.ExplicitCapture | RegexOptions.Multiline)]
    private static partial Regex Member();

    [GeneratedRegex(@"nameof\(PlantedBug\.(?<name>\w+)\)", RegexOptions.ExplicitCapture)]
    private static partial Regex OnDisk();

    [GeneratedRegex(@"Planted\.Bug\(""(?<name>\w+)""", RegexOptions.ExplicitCapture)]
    private static partial Regex Call();
}
