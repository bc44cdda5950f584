using System.Text.RegularExpressions;
using Etcd.TestKit;

namespace Setup;

public sealed partial class SystemCallTests
{
    /// <summary>The system calls of the C library's functions that have another name, on one architecture or on all.</summary>
    private static readonly Dictionary<string, string[]> s_callsOf = new(StringComparer.Ordinal)
    {
        ["__libc_current_sigrtmin"] = [],
        ["_exit"] = ["exit_group"],
        ["access"] = ["faccessat"],
        ["chmod"] = ["fchmodat"],
        ["closedir"] = ["close"],
        ["epoll_wait"] = ["epoll_pwait"],
        ["lchown"] = ["fchownat"],
        ["link"] = ["linkat"],
        ["malloc_trim"] = ["brk", "madvise"],
        ["mkdir"] = ["mkdirat"],
        ["open"] = ["openat"],
        ["opendir"] = ["openat", "fstat"],
        ["posix_fadvise"] = ["fadvise64"],
        ["posix_spawn"] = ["clone", "execve"],
        ["realpath"] = ["getcwd", "readlinkat"],
        ["rmdir"] = ["unlinkat"],
        ["setenv"] = [],
        ["signal"] = ["rt_sigaction"],
        ["unsetenv"] = [],
        ["waitpid"] = ["wait4"],
        ["warnx"] = ["write"],
    };

    [Fact]
    public void EachImportedFunction_IsAllowedByTheUnitAndInContainers()
    {
        string[] allowed = [.. SystemCallFilter.ListCallsOfUnit().Intersect(SystemCallFilter.ListCallsOfContainers())];
        string[] calls =
        [
            .. from folder in (string[])["src", "apps"]
               from path in Directory.EnumerateFiles(Path.Combine(Golden.Root, "../..", folder), "*.cs", SearchOption.AllDirectories)
               from import in Import().Matches(File.ReadAllText(path))
               let name = import.Groups["name"].Value
               from call in SystemCallFilter.IsSystemCall(name) ? [name] : s_callsOf.GetValueOrDefault(name, [name])
               select call,
        ];

        Assert.All(["fdatasync", "epoll_ctl", "timer_create"], call => Assert.Contains(call, calls));
        Assert.Empty(calls.Except(allowed));
    }

    [Fact]
    public void FilterOfTheTests_KillsAProgramThatLeavesIt()
    {
        RealTool.Require("systemd-analyze", "systemd");

        Assert.Equal(159, RealTool.Run("/usr/bin/prlimit", ["--core=0", .. SystemCallFilter.OfUnit, "/usr/sbin/chroot", "/"]).ExitCode);
    }

    [GeneratedRegex(
        """Import\("libc"(.*EntryPoint = "(?<name>\w+)|[^;]*?(partial|extern) \S+ (?<name>\w+))|GetExport\(\w+, "(?<name>[a-z_]+)["]""",
        RegexOptions.ExplicitCapture)]
    private static partial Regex Import();
}
