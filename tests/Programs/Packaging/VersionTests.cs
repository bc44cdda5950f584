using Etcd.TestKit;

namespace Packaging;

/// <summary>packaging/version.sh, in a small repository.</summary>
public sealed class VersionTests : IDisposable
{
    private readonly TempDirectory _repository = new();

    public VersionTests()
    {
        Directory.CreateDirectory(_repository.Combine("packaging"));
        Executable.Copy(Path.Combine(Packages.Sources, "version.sh"), _repository.Combine("packaging/version.sh"));
        File.WriteAllText(
            _repository.Combine("CHANGELOG.md"), "# Changelog\n\n## Unreleased\n\n## 3.7.1+sharp.9 (2026-01-01)\n\n## 3.7.1+sharp.8\n");
        Git("init", "--quiet");
        Git("add", ".");
        Git("-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "--quiet", "--message", "first");
    }

    [Fact]
    public void Commit_WithoutTag_IsLaterThanTheRelease()
    {
        string commit = Git("rev-parse", "--short=9", "HEAD").Trim();
        Assert.Equal($"3.7.1+sharp.9.git20260102.0304.{commit}\n{commit}\n2026-01-02T03:04:05Z\n", Version());
    }

    [Fact]
    public void ImageTag_OfACommitBeforeTenOClock_IsASemanticVersion()
    {
        Assert.Matches(@"^3\.7\.1-sharp\.9\.git20260102-0304-[0-9a-f]{9}\n$", Version("image-tag"));
        Git("tag", "v3.7.1+sharp.10");
        Assert.Equal("3.7.1-sharp.10\n", Version("image-tag"));
    }

    [Fact]
    public void Commit_WithTag_IsThatRelease()
    {
        Git("tag", "v3.7.1+sharp.10");
        Assert.StartsWith("3.7.1+sharp.10\n", Version(), StringComparison.Ordinal);
    }

    [Fact]
    public void NuGetPackages_HaveTheNewestRelease_AsTheirFourthNumber()
    {
        Directory.CreateDirectory(_repository.Combine("packaging/nuget"));
        string project = _repository.Combine("packaging/nuget/Packages.props");
        File.Copy(Path.Combine(Packages.Sources, "nuget/Packages.props"), project);

        ToolResult version = RealTool.Run("/usr/bin/env", ["dotnet", "msbuild", project, "-getProperty:PackageVersion"]);

        Assert.Equal("3.7.1.9\n", version.Succeeded().Output);
    }

    [Fact]
    public void Files_Changed_AreNotTheTaggedRelease()
    {
        Git("tag", "v3.7.1+sharp.10");
        File.AppendAllText(_repository.Combine("CHANGELOG.md"), "<!-- changed -->\n");
        Assert.Matches(@"^3\.7\.1\+sharp\.9\.git20260102\.0304\.[0-9a-f]{9}\.dirty\n[0-9a-f]{9}-dirty\n", Version());
    }

    [Fact]
    public void Folder_WithoutHistory_DoesNotPassForTheLastRelease()
    {
        Directory.Delete(_repository.Combine(".git"), recursive: true);
        Assert.Equal("3.7.1+sharp.9.dev\n\n\n", Version());
    }

    [Fact]
    public void Packages_OfEarlierBuildsAndOfReleases_UpgradeInOrder()
    {
        string[] versions = ["3.7.1+git20261230.2359.2926f7d00", "3.7.1+sharp.9", Version("release").Trim(), "3.7.1+sharp.10"];
        foreach ((string older, string newer) in versions.Zip(versions.Skip(1)))
        {
            RealTool.Run(RealTool.Require("dpkg", "dpkg"), ["--compare-versions", older, "lt", newer]).Succeeded();
            string compare = $"%{{lua:print(rpm.vercmp('{older}', '{newer}'))}}";
            Assert.Equal("-1\n", RealTool.Run(RealTool.Require("rpm", "rpm"), ["--eval", compare]).Succeeded().Output);
        }
    }

    public void Dispose() => _repository.Dispose();

    private string Version(params string[] arguments) =>
        RealTool.Run(_repository.Combine("packaging/version.sh"), arguments).Succeeded().Output;

    private string Git(params string[] arguments)
    {
        var date = new Dictionary<string, string>(StringComparer.Ordinal) { ["GIT_AUTHOR_DATE"] = "2026-01-02T04:04:05+0100", ["GIT_COMMITTER_DATE"] = "2026-01-02T04:04:05+0100" };
        return RealTool.Run("/usr/bin/git", arguments, directory: _repository.Path, environment: date).Succeeded().Output;
    }
}
