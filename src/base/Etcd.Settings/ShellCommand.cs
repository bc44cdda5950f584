using System.Buffers;

namespace Etcd.Settings;

/// <summary>Reads the script of a unit's <c>sh -c</c>, if it only starts one program, as in Red Hat's package.</summary>
public static class ShellCommand
{
    private static readonly SearchValues<char> s_syntax = SearchValues.Create(";|&`$<>()\\#~");

    /// <param name="command">Of the unit, in which systemd has replaced <c>${NAME}</c>.</param>
    /// <returns>The program and its arguments; null if only a shell could tell them.</returns>
    public static string[]? Unwrap(IReadOnlyList<string> command)
    {
        string[] words = [.. ReadScript(command)
            .SkipWhile(static word => word == "exec" || word.StartsWith("GOMAXPROCS=", StringComparison.Ordinal))];
        return words is [var program, ..] && !program.Contains('=', StringComparison.Ordinal)
            && !words.Any(static word => word.AsSpan().ContainsAny(s_syntax)) ? words : null;
    }

    /// <summary>Whether a shell may stay the unit's first process. Only bash always makes way for its command without <c>exec</c>.
    /// </summary>
    public static bool MayStay(IReadOnlyList<string> command) =>
        ReadScript(command) is [_, ..] words && !words.Contains("exec") && Path.GetFileName(command[0]) != "bash";

    /// <returns>No words unless the command is a shell with a script.</returns>
    private static string[] ReadScript(IReadOnlyList<string> command) =>
        command is [var shell, "-c" or "-ec", var script] && Path.GetFileName(shell) is "sh" or "bash" or "dash"
            ? [.. ServiceUnit.Words(script)]
            : [];
}
