using System.Runtime.InteropServices;
using System.Text.Json;

namespace Etcd.TestKit;

/// <summary>Runs a program under the seccomp filter of the packaged unit, or of a container engine.</summary>
public static partial class SystemCallFilter
{
    private const string Analyze = "/usr/bin/systemd-analyze", Perl = "/usr/bin/perl", LibSeccomp = "libseccomp.so.2";
    private const uint Allow = 0x7fff0000, Kill = 0x80000000, FailWithEnosys = 0x50026;

    /// <summary>Instructions of BPF. Without an operand, the first loads the number of the call.</summary>
    private const ulong Load = 0x20, SkipOneUnlessEqual = 0x01000015, Return = 0x06;

    /// <summary>Sets PR_SET_NO_NEW_PRIVS and PR_SET_SECCOMP, and becomes the program. Perl starts in milliseconds.</summary>
    private const string Loader = """
        my ($prctl, $code) = (0 + shift, pack "H*", shift);
        my $program = pack "S x6 P", length($code) / 8, $code;
        syscall($prctl, 38, 1, 0, 0, 0) == 0 && syscall($prctl, 22, 2, $program) == 0 or die "seccomp: $!";
        exec { $ARGV[0] } @ARGV or die "$ARGV[0]: $!";
        """;

    private static readonly Lazy<string[]> s_ofUnit = new(static () =>
        File.Exists(Analyze) && File.Exists(Perl) ? Wrap(ListCallsOfUnit(), Kill) : []);

    /// <summary>The words to put before a command; none on a machine without systemd. A forbidden call kills the program, as it does under
    /// a unit without <c>SystemCallErrorNumber=</c>: its exit code is 159.</summary>
    public static IReadOnlyList<string> OfUnit => s_ofUnit.Value;

    /// <summary>The words to put before a command, for the default profile of Podman and CRI-O.</summary>
    public static IReadOnlyList<string> OfContainers() => Wrap(ListCallsOfContainers(), FailWithEnosys);

    public static IReadOnlySet<string> ListCallsOfUnit()
    {
        Dictionary<string, string[]> groups = RealTool.Run(RealTool.Require("systemd-analyze", "systemd"), ["syscall-filter"]).Output
            .Split("\n\n").Select(static group => group.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
            .Where(static lines => lines is [['@', ..], ..]).ToDictionary(static lines => lines[0], static lines => lines[1..]);
        IEnumerable<string> Expand(string word) => word[0] == '@' ? groups[word].SelectMany(Expand) : [word];

        return File.ReadLines(Path.Combine(Golden.Root, "../../packaging/etcd.service"))
            .Where(static line => line.StartsWith("SystemCallFilter=", StringComparison.Ordinal))
            .SelectMany(static line => line.Split('=', ' ').Skip(1)).SelectMany(Expand).Where(IsSystemCall).ToHashSet();
    }

    /// <summary>The calls that are allowed without a capability. Conditions on their arguments are left out.</summary>
    public static IReadOnlySet<string> ListCallsOfContainers()
    {
        using var profile = JsonDocument.Parse(
            File.ReadAllText(RealTool.Require("/usr/share/containers/seccomp.json", "golang-github-containers-common")));
        return profile.RootElement.GetProperty("syscalls").EnumerateArray()
            .Where(static rule => rule.GetProperty("action").ValueEquals("SCMP_ACT_ALLOW"))
            .Where(static rule => !rule.GetProperty("includes").TryGetProperty("caps", out _))
            .SelectMany(static rule => rule.GetProperty("names").EnumerateArray().Select(static name => name.ToString()))
            .Where(IsSystemCall).ToHashSet();
    }

    /// <summary>Whether this architecture has a system call of that name.</summary>
    public static bool IsSystemCall(string name) => NumberOf(name) >= 0;

    /// <summary>The words to put before a command, for a system on which one command of <c>fcntl</c> fails with EINVAL.</summary>
    public static IReadOnlyList<string> WithoutFcntl(uint command)
    {
        const ulong SkipThreeUnlessEqual = 0x03000015;
        const uint SecondArgument = 24, FailWithEinval = 0x50016;
        return Wrap(
        [
            Load, With(SkipThreeUnlessEqual, (uint)NumberOf("fcntl")), With(Load, SecondArgument), With(SkipOneUnlessEqual, command),
            With(Return, FailWithEinval), With(Return, Allow),
        ]);
    }

    private static ulong With(ulong instruction, uint operand) => instruction | ((ulong)operand << 32);

    private static string[] Wrap(IEnumerable<string> allowed, uint otherwise) => Wrap(
    [
        Load,
        .. allowed.SelectMany(static call => new[] { With(SkipOneUnlessEqual, (uint)NumberOf(call)), With(Return, Allow) }),
        With(Return, otherwise),
    ]);

    private static string[] Wrap(ReadOnlySpan<ulong> code)
    {
        string hex = Convert.ToHexString(MemoryMarshal.AsBytes(code));
        return ["/usr/bin/env", "PERL_BADLANG=0", Perl, "-e", Loader, $"{NumberOf("prctl")}", hex];
    }

    [LibraryImport(LibSeccomp, EntryPoint = "seccomp_syscall_resolve_name", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int NumberOf(string call);
}
