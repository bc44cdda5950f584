using System.Text.RegularExpressions;

namespace RepositoryRules;

/// <summary>A test that writes a script by itself fails at random with "Text file busy".</summary>
public sealed class ExecutableTests
{
    [Fact]
    public void Tests_CreateTheirScripts_ThroughExecutable() => Assert.DoesNotContain(
        Repository.Sources("tests"),
        static path => Regex.IsMatch(File.ReadAllText(path), @"File\.Write[^;]*#[!]/", RegexOptions.None, TimeSpan.FromSeconds(10)));
}
