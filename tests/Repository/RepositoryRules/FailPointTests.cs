using System.Text.RegularExpressions;

namespace RepositoryRules;

/// <summary>The fail points that the control port lists are those that the program calls.</summary>
public sealed partial class FailPointTests
{
    [Fact]
    public void Names_InTheTable_AreThoseInTheSources()
    {
        string table = Repository.Sources("src/base/Etcd.Foundation").Single(static path => path.EndsWith("FailPointNames.cs", StringComparison.Ordinal));
        IEnumerable<string> listed = Name().Matches(File.ReadAllText(table)).Select(static match => match.Groups["name"].Value);
        IEnumerable<string> called = Repository.Sources("src")
            .SelectMany(static path => Call().Matches(File.ReadAllText(path)))
            .SelectMany(static call => Name().Matches(call.Value))
            .Select(static match => match.Groups["name"].Value);
        Assert.Equal(called.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal), listed);
    }

    [GeneratedRegex(@"FailPoint\.(Reach|Ask|FailDisk)\([^;]*;", RegexOptions.ExplicitCapture)]
    private static partial Regex Call();

    [GeneratedRegex(@"""(?<name>\w+)""", RegexOptions.ExplicitCapture)]
    private static partial Regex Name();
}
