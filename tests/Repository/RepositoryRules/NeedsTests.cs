using System.Text.RegularExpressions;

namespace RepositoryRules;

/// <summary>A project's traits say what <c>./dev</c> installs. A gap in them would show only on a fresh machine.</summary>
public sealed partial class NeedsTests
{
    /// <summary>The packages that the kits require, each with the calls by which a project comes to need it.</summary>
    private static readonly Dictionary<string, string[]> s_kitCalls = new(StringComparer.Ordinal)
    {
        ["azurite"] = ["Azurite.Start"],
        ["curl"] = ["Azurite.Start", "RealS3.Start", "new SecureWriters"],
        ["etcd-client"] = [".Ctl.", "new Etcdctl("],
        ["etcd-server"] = ["EtcdProgram.Debian", "RealEtcd.StartAsync()"],
        ["golang-github-containers-common"] = ["SystemCallFilter.OfContainer"],
        ["iproute2"] = ["ScratchMachine."],
        ["kubernetes-server"] = ["KubeApiServer"],
        ["minio-server"] = ["RealS3.StartMinio"],
        ["seaweedfs"] = ["RealS3.StartSeaweed"],
        ["systemd"] = ["SystemCallFilter.OfUnit", "OurProgram.Server(", "EtcdProgram.Ours", "new InitializedMember"],
        ["vault"] = ["RealVault.Start"],
        // Node comes with Azurite, and each Debian machine has util-linux.
        ["nodejs"] = [],
        ["util-linux"] = [],
    };

    [Fact]
    public void EachPackageThatAKitRequires_HasItsCallsListed()
    {
        IEnumerable<string> required = Repository.Sources("tests").Where(IsInKit).Select(File.ReadAllText).SelectMany(RequiredBy);

        Assert.Equal(s_kitCalls.Keys.Order(StringComparer.Ordinal), required.Distinct().Order(StringComparer.Ordinal));
    }

    [Fact]
    public void EachPackageThatAProjectRequires_IsDeclared()
    {
        IEnumerable<string> declared =
            from path in Repository.Sources("tests")
            where Path.GetFileName(path) == "Traits.cs"
            from line in File.ReadLines(path)
            where line.Contains("Needs\"", StringComparison.Ordinal)
            from need in line.Split('"')[3].Split(' ')
            select $"{Path.GetFileName(Path.GetDirectoryName(path))} {need.Split(':', '@')[^1]}";
        IEnumerable<string> required =
            from path in Repository.Sources("tests")
            where !IsInKit(path) && ProjectOf(path) != nameof(RepositoryRules)
            let source = File.ReadAllText(path)
            from package in RequiredBy(source).Concat(s_kitCalls.Keys.Where(package => s_kitCalls[package].Any(source.Contains)))
            select $"{ProjectOf(path)} {package}";

        string missing = string.Join(", ", required.Except(declared));

        Assert.True(missing.Length == 0, $"add to the trait Needs in that project's Traits.cs: {missing}");
    }

    private static string ProjectOf(string path) =>
        Path.GetRelativePath(Repository.Combine("tests"), path).Split(Path.DirectorySeparatorChar) is [_, var project, ..] ? project : "";

    private static bool IsInKit(string path) => ProjectOf(path).StartsWith("TestKit", StringComparison.Ordinal);

    private static IEnumerable<string> RequiredBy(string source) =>
        Requirement().Matches(source).Select(static call => call.Groups["package"] is { Success: true } named ? named.Value : "etcd-3.5");

    [GeneratedRegex("""RealTool\.Require((From\w+)?\("[^"]+", "(?<package>[a-z0-9.+-]+)"|Etcd35)""", RegexOptions.ExplicitCapture)]
    private static partial Regex Requirement();
}
