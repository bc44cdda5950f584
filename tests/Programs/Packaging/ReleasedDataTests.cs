using Etcd.TestKit;

namespace Packaging;

/// <summary>What each release has stored opens whole (released/README.md).</summary>
public sealed class ReleasedDataTests
{
    private static readonly string s_released = Path.Combine(Packages.Sources, "..", "released");

    public static TheoryData<string> Releases => [.. new DirectoryInfo(s_released).GetDirectories("sharp.*").Select(each => each.Name)];

    [Theory]
    [MemberData(nameof(Releases))]
    public void Data_OfARelease_OpensWhole(string release)
    {
        RealTool.RequireRoot();
        RealTool.Require("faketime", "faketime");
        RealTool.Require("jq", "jq");
        using var programs = new TempDirectory();
        foreach (string name in (string[])["etcd", "etcdctl", "etcdutl"])
            File.CreateSymbolicLink(programs.Combine(name), OurProgram.Native(name));

        ToolResult check = RealTool.Run(Path.Combine(s_released, "check-data"), [release, programs.Path], limit: Wait.Limit);

        Assert.Contains($"{release}, data: ok", check.Succeeded().Output, StringComparison.Ordinal);
    }
}
