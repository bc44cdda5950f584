using Etcd.Hosting.Configuration.FlagTables;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests;

/// <summary>docs/reference/flags.md is what the flag table says.</summary>
public sealed class FlagReferenceTests
{
    [Fact]
    public void Document_Always_EqualsTheTable()
    {
        string table = FlagReference.Print();
        Assert.Equal(table, GeneratedPage.Read("reference/flags.md", table));
    }

    /// <summary>Whatever a real server's help names, this one takes.</summary>
    [Theory, SystemTest]
    [InlineData("3.4")]
    [InlineData("3.5")]
    public void Table_FlagsOfARealServer_AreAllThere(string release)
    {
        string program = release == "3.4" ? RealTool.Require("etcd", "etcd-server") : RealTool.RequireEtcd35("etcd");
        string[] real = [.. RealTool.Run(program, ["--help"]).Output.Split('\n')
            .Select(static line => line.Trim())
            .Where(static line => line.StartsWith("--", StringComparison.Ordinal))
            .Select(static line => line[2..].Split(' ')[0])];
        Assert.True(real.Length > 70, "the help was not understood");
        Assert.All(real, static name => Assert.True(FlagTable.Find(name) is not null, $"--{name} is unknown here"));
    }
}
