using Etcd.TestKit;

namespace Packaging;

/// <summary>What <c>./dev test</c> and <c>./dev release</c> call a success, in a tree whose test programs are scripts.</summary>
public sealed class TestRunnerTests
{
    private const string Tree = """
        set -eu
        unset "${!ETCD_@}"
        export ETCD_ALREADY_BUILT=1 ETCD_NO_INSTALL=1
        mkdir tests
        cp "$0/../dev" . && cp "$0"/../tests/*.sh tests/
        # project NAME FAILURES [COMMAND]
        project() {
          install -D /dev/stdin tests/Group/$1/bin/Release/net11.0/$1 <<END
        #!/bin/bash
        until [ "\$1" = -result-xml ]; do shift; done
        ${3:-}
        echo '<assembly failed="$2" passed="1"><test type="N.Outer+Inner" method="M" result="Pass">' >\$2
        END
          touch tests/Group/$1/$1.csproj
          echo 'class Outer class Inner class Empty' >tests/Group/$1/Tests.cs
        }

        """;

    [Theory]
    [InlineData("Outer", 0)]
    [InlineData("N.Outer+Inner", 0)]
    [InlineData("Outer Empty", 1)]
    [InlineData("Outer Unknown", 2)]
    public void EachName_MustRunATest(string names, int exitCode) =>
        Assert.Equal(exitCode, Run($"project Good 0; ./dev test {names}").ExitCode);

    [Fact]
    public void SecondRun_KeepsTheFailuresOfTheFirst()
    {
        ToolResult first = Run("""
            project Bad 3; project Good 0
            project Slow 0 './dev test Good >second 2>&1 & until grep -qsE "waiting|skipped" second; do sleep 0.1; done'
            TEST_JOBS=1 ./dev test Bad Slow || echo "exit $?"
            until grep -q 'skipped$' second; do sleep 0.1; done
            """);

        Assert.Equal("2 passed, 3 failed, 0 skipped\nexit 1\n", first.Output);
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData("echo >>dev", 1)]
    [InlineData("touch -d tomorrow dev", 1)]
    public void Release_IsReady_OnlyIfNoSourceWasTouchedMeanwhile(string edit, int exitCode)
    {
        RealTool.RequirePrivileges("a release needs root");

        ToolResult result = Run($$"""
            echo 'echo 1' | install -D /dev/stdin packaging/version.sh
            echo '## 1' >CHANGELOG.md; echo out >.gitignore
            git init -q; git add .; git -c user.name=test -c user.email= commit -qm test
            source "$0/release.sh"
            say() { :; }
            fail() { echo "$*"; exit 1; }
            step() { mkdir -p "$steps"/{taken/a,packages}; touch "$steps/a.passed"; [ -z "${ETCD_TEST_JIT:-}" ]; }
            package_sources() { :; {{edit}}
            }
            export ETCD_TEST_JIT=1
            make_release
            """);

        Assert.Equal((exitCode, exitCode == 1), (result.ExitCode, result.Output.Contains("have changed", StringComparison.Ordinal)));
    }

    private static ToolResult Run(string script)
    {
        using var folder = new TempDirectory();
        return RealTool.Run("/bin/bash", ["-c", Tree + script, Packages.Sources], directory: folder.Path);
    }
}
