using Etcd.TestKit;

namespace Packaging;

/// <summary>The scripts that fetch from Debian, where apt has sources but no package lists. The sources are missing folders.</summary>
public sealed class FreshMachineTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Fetch_WithoutPackageLists_AsksTheConfiguredArchive()
    {
        ToolResult result = Run("fetch-debian.sh", "bullseye", _folder.Combine("libc"), "libc6");

        Assert.Contains($"{_folder.Path}/archive bullseye", result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("security bullseye", result.Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_folder.Combine("libc")));
    }

    [Fact]
    public void Linker_OlderGlibcCannotBeFetched_FailsAndNamesTheWayOn()
    {
        ToolResult result = Run("older-linker.sh", "gcc");

        Assert.Equal((1, ""), (result.ExitCode, result.Output));
        Assert.Contains("ETCD_OWN_GLIBC=1 ./dev package", result.Error, StringComparison.Ordinal);
    }

    /// <summary>Runs a copy of the script, which does not see what earlier builds have fetched.</summary>
    private ToolResult Run(string script, params string[] arguments)
    {
        Assert.SkipUnless(File.ReadLines("/etc/os-release").Contains("ID=debian"), "these scripts fetch only on Debian");
        RealTool.Run("/bin/cp", ["-r", Packages.Sources, _folder.Path]).Succeeded();
        string empty = Directory.CreateDirectory(_folder.Combine("empty")).FullName, sources = _folder.Combine("sources.list");
        File.WriteAllText(sources, $"deb file:{_folder.Path}/security stable-security main\ndeb file:{_folder.Path}/archive stable main\n");
        File.WriteAllText(_folder.Combine("apt.conf"), $"""
            Dir::Etc::SourceList "{sources}"; Dir::Etc::SourceParts "{empty}"; Dir::State::Lists "{empty}"; Dir::Cache "{empty}";

            """);
        var environment = new Dictionary<string, string> { ["APT_CONFIG"] = _folder.Combine("apt.conf") };
        return RealTool.Run(_folder.Combine($"packaging/{script}"), arguments, environment: environment);
    }
}
