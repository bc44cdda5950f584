using Etcd.Archive.Recovery;
using Etcd.Cli;
using Etcd.Cli.Text;

namespace Etcd.Restoring;

/// <summary>The flags that choose a moment of an archive.</summary>
internal static class MomentFlags
{
    public static IReadOnlyList<string> Names { get; } = ["rev", "at", "timeline"];

    public static Flag[] All() =>
    [
        Flag.Number("rev", 0, "The moment right after this revision"),
        Flag.Text("at", "", "The moment at this time: RFC 3339, \"2026-12-26 14:05\" in the local zone, or \"10m ago\""),
        Flag.Number("timeline", 0, "Look only in this timeline; each restore begins a new one"),
    ];

    /// <exception cref="ExitException">They do not name one moment.</exception>
    public static RecoveryTarget Read(CommandRun run)
    {
        FlagSet flags = run.Flags;
        if (flags.IsChanged("rev") && flags.IsChanged("at"))
            throw CommandRun.BadArguments("--rev and --at cannot be set at the same time, choose one");
        return new RecoveryTarget
        {
            Timeline = (int?)Positive(flags, "timeline", int.MaxValue),
            Revision = Positive(flags, "rev", long.MaxValue),
            Time = ReadTime(run, "at"),
        };
    }

    /// <returns>Null if the flag is not given. A 0 is not taken for that: it is what a script gets from a failed command.</returns>
    public static long? Positive(FlagSet flags, string name, long largest) =>
        !flags.IsChanged(name) ? null
        : flags.Number(name) is > 0 and var number && number <= largest ? number
        : throw CommandRun.BadArguments($"--{name} must be between 1 and {largest}, not {flags.Text(name)}");

    /// <param name="usage">The command and its arguments.</param>
    public static void RequireArguments(CommandRun run, int count, string usage)
    {
        if (run.Arguments.Count == count && !run.Arguments.Contains(""))
            return;
        bool isSplit = run.Arguments.Count > count && run.Flags.Find("at") is { IsChanged: true };
        throw CommandRun.BadArguments(isSplit ? "too many arguments; put a time with spaces in quotes: --at \"10m ago\"" : $"use: {usage}");
    }

    /// <returns>Null if the flag is not given.</returns>
    public static DateTimeOffset? ReadTime(CommandRun run, string name)
    {
        string text = run.Flags.Text(name);
        try
        {
            return run.Flags.IsChanged(name) ? new LocalTime(run.Terminal).Parse(text) : null;
        }
        catch (FormatException problem)
        {
            throw CommandRun.BadArguments($"--{name} {GoString.Quote(text)}: {problem.Message}");
        }
    }
}
