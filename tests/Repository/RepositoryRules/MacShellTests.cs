using System.Text.RegularExpressions;

namespace RepositoryRules;

/// <summary><c>./dev run</c> and <c>./dev test</c> must work on macOS, which has bash 3.2 and BSD's tools.</summary>
public sealed class MacShellTests
{
    private const string LinuxOnlyFunction = @"(?ms)^(install_packages|lint_scripts|cmd_package|publish_for_packages)\(\).*?^[})]$";
    private const string CommentOrGuardedLine = @"(?m)^ *(#|if command -v (flock|timeout) ).*";

    [Theory]
    [InlineData(@"\b(declare|local) -\w*[Agnlu]|\b(mapfile|readarray|coproc)\b|\bwait -[nfp]|\[ -v ", "local -A seen")]
    [InlineData(@"\b(globstar|inherit_errexit|lastpipe|BASHPID|EPOCHSECONDS|EPOCHREALTIME)\b", "shopt -s globstar")]
    [InlineData(@"\$\{\w+(\[-|\^|,|@[A-Za-z])", "${folders[-1]}")]
    [InlineData(@"\|&|&>>|;&| \{\w+\}[<>]", "make |& tee log")]
    [InlineData(@"\$\((\\.|[^()\\]|\([^()]*\))*\bcase\b", "x=$(case $y in a) echo ;; esac)")]
    [InlineData(@"\bcommand \w+ ""\$", "command make \"$@\" || status=1")]
    [InlineData(@"\b(flock|nproc|timeout|tac|realpath|sha256sum)\b", "make -j $(nproc)")]
    [InlineData(@"\b(date -d|stat -c|sed -[iz]|grep -\w*P|xargs -[ad]|install -D|(cp|mv) -\w*[tT]|head -n -)| -printf ", "date -d now")]
    [InlineData(@"\b(cp|cut|date|mkdir|mktemp|mv|rm|sed|tr|xargs) --\w", "xargs --no-run-if-empty rm")]
    public void Scripts_UseNothing_ThatMacOSLacks(string pattern, string example)
    {
        Assert.Matches(pattern, example);
        Assert.Empty(Scripts().SelectMany(script => Parse(pattern).Matches(script)).Select(static found => found.Value));
    }

    /// <summary>Under <c>set -u</c>, bash 3.2 rejects <c>"${a[@]}"</c> if the array is empty. Write <c>${a[@]+"${a[@]}"}</c>.</summary>
    [Fact]
    public void Arrays_ThatMayBeEmpty_AreGuarded()
    {
        string[] neverEmptyThere = ["checks", "filters", "flags", "kind", "missing", "names", "private", "programs", "started"];
        Regex unguarded = Parse("""(?<!\+")\$\{(?<name>\w+)\[[@*]\]\}""");

        IEnumerable<string> names = Scripts().SelectMany(script => unguarded.Matches(script)).Select(static use => use.Groups[1].Value);

        Assert.Empty(names.Except(neverEmptyThere, StringComparer.Ordinal));
    }

    private static IEnumerable<string> Scripts() =>
        from path in Directory.GetFiles(Repository.Combine("tests"), "*.sh").Append(Repository.Combine("dev"))
        select Parse(CommentOrGuardedLine).Replace(Parse(LinuxOnlyFunction).Replace(File.ReadAllText(path), ""), "");

    private static Regex Parse(string pattern) => new(pattern, RegexOptions.ExplicitCapture, TimeSpan.FromMinutes(1));
}
