using Etcd.TestKit;

namespace Packaging;

/// <summary>How packaging/release.sh runs its steps, with steps that only write their names.</summary>
public sealed class ReleaseTests
{
    private const string TwoWorkers = """
        set -euo pipefail
        source "$0"
        steps=$1
        cd "$steps"
        say() { :; }
        fail() { echo "$*"; exit 1; }
        run() { echo "$1" >>ran; [ ! -e "$1.broken" ]; }
        worker() { for name in a b c; do step $name run $name; done; }
        rm -rf taken ran
        mkdir taken
        side_by_side worker worker
        sort ran | xargs
        exit_unless_all_passed
        """;

    [Fact]
    public void FailedStep_FailsTheReleaseAfterTheOthers_AndIsTheOnlyOneRepeated()
    {
        using var folder = new TempDirectory();
        ToolResult Release() => RealTool.Run("/bin/bash", ["-c", TwoWorkers, Path.Combine(Packages.Sources, "release.sh"), folder.Path]);
        File.WriteAllText(folder.Combine("a.broken"), "");

        ToolResult first = Release();

        Assert.Equal(1, first.ExitCode);
        Assert.StartsWith("a b c\nthese steps failed: a.", first.Output, StringComparison.Ordinal);
        File.Delete(folder.Combine("a.broken"));
        Assert.Equal("a\n", Release().Succeeded().Output);
    }

    [Fact]
    public void UpgradeTests_BeginAtThePreviousRelease_WhosePackagesAreRequired()
    {
        using var folder = new TempDirectory();
        const string Script = """
            set -euo pipefail
            source "$0"
            cd "$1"
            steps=$1/steps EARLIER=
            fail() { echo "$*"; exit 1; }
            printf '## %s\n' Unreleased 9 8 7 >CHANGELOG.md
            (use_earlier_release 9) || mkdir -p out/release/8 etcd-8/bin
            echo eight >etcd-8/bin/etcd
            for arch in amd64 arm64; do tar -czf out/release/8/etcd-8-$arch.tar.gz etcd-8; done
            use_earlier_release 9
            bash -c 'cat "$ETCD_UPGRADE_FROM"; basename "$EARLIER"'
            """;

        ToolResult result = RealTool.Run("/bin/bash", ["-c", Script, Path.Combine(Packages.Sources, "release.sh"), folder.Path]);

        Assert.Matches("^the upgrade tests need the packages of 8;.*\neight\n8\n$", result.Succeeded().Output);
    }

    [Fact]
    public void StepThatCannotBeRecorded_FailsTheRelease()
    {
        using var folder = new TempDirectory();
        const string FullDisk = """mkdir() { [[ $1 != */c ]] && command mkdir "$1"; };""";

        ToolResult result =
            RealTool.Run("/bin/bash", ["-c", FullDisk + TwoWorkers, Path.Combine(Packages.Sources, "release.sh"), folder.Path]);

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("taken/c cannot be created", result.Output, StringComparison.Ordinal);
    }
}
