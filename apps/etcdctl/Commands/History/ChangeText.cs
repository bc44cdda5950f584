using System.Globalization;
using DiffPlex;
using DiffPlex.Chunkers;
using DiffPlex.Model;
using Etcd.Cli.Text;
using Etcd.Protocol.Kv;
using Google.Protobuf;

namespace Etcdctl.Commands.History;

/// <summary>Prints keys and the differences of their values, so that none of their bytes commands the terminal.</summary>
internal static class ChangeText
{
    private const int ContextLines = 2, MostComparedLines = 5000;

    private static readonly CustomFunctionChunker s_lines = new(LinesOf);

    /// <summary>In quotes if it could be taken for several lines or words.</summary>
    public static string Key(ByteString key) =>
        GoString.Quote(key.Span) is var quoted && quoted.AsSpan().ContainsAny('\\', ' ') ? quoted : quoted[1..^1];

    public static string Key(string name) => Key(KvRequests.Bytes(name));

    /// <summary>The lines that differ, each after a minus or a plus, with a few that do not.</summary>
    /// <param name="before">Null if the key did not exist.</param>
    /// <param name="after">Null if it does not exist afterwards.</param>
    public static IEnumerable<string> Difference(KeyValue? before, KeyValue? after)
    {
        string old = before is null ? "" : GoString.Decode(before.Value.Span), now = after is null ? "" : GoString.Decode(after.Value.Span);
        if (before is not null && after is not null && old == now)
            return ["  (the same value)"];
        (string[] oldLines, string[] newLines) = (before is null ? [] : LinesOf(old), after is null ? [] : LinesOf(now));
        IList<DiffBlock> blocks = old.Length == 0 || now.Length == 0 || Math.Max(oldLines.Length, newLines.Length) > MostComparedLines
            ? [new DiffBlock(0, oldLines.Length, 0, newLines.Length)]
            : Differ.Instance.CreateDiffs(old, now, ignoreWhiteSpace: false, ignoreCase: false, s_lines).DiffBlocks;
        List<string> lines = [];
        int shown = 0;
        foreach (DiffBlock block in blocks)
        {
            AddContext(lines, oldLines.AsSpan(shown..block.DeleteStartA), leading: lines.Count > 0 ? ContextLines : 0, ContextLines);
            lines.AddRange(oldLines.Skip(block.DeleteStartA).Take(block.DeleteCountA).Select(static line => Line('-', line)));
            lines.AddRange(newLines.Skip(block.InsertStartB).Take(block.InsertCountB).Select(static line => Line('+', line)));
            shown = block.DeleteStartA + block.DeleteCountA;
        }
        AddContext(lines, oldLines.AsSpan(shown), ContextLines, trailing: 0);
        return lines;
    }

    private static string[] LinesOf(string text) => text.Split('\n');

    private static void AddContext(List<string> lines, ReadOnlySpan<string> equal, int leading, int trailing)
    {
        for (int i = 0; i < equal.Length; i++)
        {
            if (i < leading || i >= equal.Length - trailing)
                lines.Add(Line(' ', equal[i]));
            else if (i == leading)
                lines.Add("...");
        }
    }

    private static string Line(char sign, string line) =>
        $"{sign} {(GoString.HasRawBytes(line) || line.Any(IsInvisible) ? GoString.Quote(line) : line)}";

    private static bool IsInvisible(char character) => character != '\t' && char.GetUnicodeCategory(character)
        is UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;
}
