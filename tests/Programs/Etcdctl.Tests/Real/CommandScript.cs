using System.Text;

namespace Etcdctl.Tests.Real;

/// <summary>Command lines as typed, to be run by two programs.</summary>
/// <remarks>Words are split at spaces; <c>''</c> is an empty word, a no-break space stands for a space inside a word, and what follows a bar
/// is standard input.</remarks>
internal static class CommandScript
{
    /// <param name="first">Words in front of every line's own.</param>
    public static async Task<List<(string Line, ToolResult Result)>> PlayAsync(
        IEnumerable<string> lines, IReadOnlyList<string> first, Func<string, string[], Task<ToolResult>> run)
    {
        List<(string, ToolResult)> results = [];
        foreach (string line in lines)
        {
            string[] parts = line.Split('|', 2);
            string[] words = [.. parts[0].Split(' ').Select(word => word == "''" ? "" : word.Replace('\u00a0', ' '))];
            results.Add((line, await run(parts.Length > 1 ? parts[1] : "", [.. first, .. words])));
        }
        return results;
    }

    /// <summary>Fails and lists every line with a different result.</summary>
    /// <param name="normalized">Replaces parts that cannot be the same.</param>
    public static void AssertSame<T>(
        IEnumerable<(string Line, ToolResult Result)> real, IEnumerable<(string Line, ToolResult Result)> ours, Func<ToolResult, T> normalized)
        where T : struct
    {
        var differences = new StringBuilder();
        foreach (((string line, ToolResult expected), (_, ToolResult actual)) in real.Zip(ours))
        {
            if (!normalized(expected).Equals(normalized(actual)))
                differences.AppendLine($"--- {line}\nreal: {normalized(expected)}\nours: {normalized(actual)}");
        }
        Assert.True(differences.Length == 0, differences.ToString());
    }
}
