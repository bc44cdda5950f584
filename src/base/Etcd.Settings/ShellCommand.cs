using System.Buffers;

namespace Etcd.Settings;

/// <summary>Reads the script of a unit's <c>sh -c</c>, if it only starts one program, as in Red Hat's package.</summary>
internal static class ShellCommand
{
    private static readonly SearchValues<char> s_syntax = SearchValues.Create(";|&`$<>()\\#~");

    /// <param name="command">Of the unit, in which systemd has replaced <c>${NAME}</c>.</param>
    /// <returns>The program and its arguments; null if only a shell could tell them.</returns>
    public static string[]? Unwrap(IReadOnlyList<string> command)
    {
        if (command is not [var shell, "-c" or "-ec", var script] || Path.GetFileName(shell) is not ("sh" or "bash" or "dash"))
            return null;
        string[] words = [.. ServiceUnit.Words(script)
            .SkipWhile(static word => word == "exec" || word.StartsWith("GOMAXPROCS=", StringComparison.Ordinal))];
        return words is [var program, ..] && !program.Contains('=', StringComparison.Ordinal)
            && !words.Any(static word => word.AsSpan().ContainsAny(s_syntax)) ? words : null;
    }
}
