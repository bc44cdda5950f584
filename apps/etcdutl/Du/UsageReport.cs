using System.Globalization;
using System.Text;
using System.Text.Json;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Foundation;
using Etcd.Protocol;
using Etcd.Protocol.Space;
using Google.Protobuf;

namespace Etcdutl.Du;

/// <summary>The flags and the output that <c>etcdctl du</c> and <c>etcdutl du</c> share (docs/operate/du.md).</summary>
internal sealed class UsageReport(UsageRequest request, UsageResponse usage)
{
    public static Flag[] Flags() =>
    [
        Flag.Number("depth", KeyPrefix.DefaultDepth, "how many parts after the prefix, separated by slashes, a sub-prefix may have"),
        Flag.Number("limit", 20, "rows in each table, up to 1000"),
    ];

    public static UsageRequest RequestOf(FlagSet flags, string? prefix) => new()
    {
        Prefix = ByteString.CopyFrom(GoString.Encode(prefix ?? "")),
        Depth = flags.Number("depth") is >= 1 and var depth
            ? uint.CreateSaturating(depth)
            : throw CommandRun.BadArguments("--depth is at least 1"),
        Limit = flags.Number("limit") is >= 1 and <= 1000 and var limit
            ? (uint)limit
            : throw CommandRun.BadArguments("--limit is 1 to 1000"),
    };

    public void Print(CommandRun run) => run.Report(ToText, () => JsonOutput.Line(WriteTo));

    /// <summary>The name is the last column, so that a long one moves no figure.</summary>
    private static string Line(string keys, string live, string history, string share, string name) =>
        $"{keys,10} {live,8} {history,8} {share,6}  {name}\n";

    private static void Write(Utf8JsonWriter json, Sizes sizes)
    {
        json.WriteNumber("keys", sizes.Keys);
        json.WriteNumber("liveBytes", sizes.LiveBytes);
        json.WriteNumber("historyBytes", sizes.HistoryBytes);
    }

    private string ToText()
    {
        var text = new StringBuilder(Line("KEYS", "LIVE", "HISTORY", "SHARE", "PREFIX"));
        string all = request.Prefix.IsEmpty ? "(all keys)" : TerminalText.Name(request.Prefix.Span);
        Row(usage.Total, usage.Partial ? $"{all}, as far as you may read" : all);
        Below(ByteString.Empty, usage.Total, depth: 1);
        if (usage.Keys.Count > 0)
            text.Append('\n').Append(Line("", "LIVE", "HISTORY", "SHARE", "KEY"));
        foreach (UsageRow key in usage.Keys)
            Row(key.Sizes, TerminalText.Name(NameOf(key)) + (key.Cut ? "…" : ""), key.Sizes.Keys == 0 ? "deleted" : "");
        return text.ToString();

        void Below(ByteString parent, Sizes whole, int depth)
        {
            string indent = new(' ', 2 * depth);
            Sizes rest = whole;
            foreach (UsageRow row in usage.Prefixes.Where(row => row.Depth == depth && row.Name.Span.StartsWith(parent.Span)))
            {
                Row(row.Sizes, indent + TerminalText.Name(NameOf(row)));
                Below(row.Name, row.Sizes, depth + 1);
                rest -= row.Sizes;
            }
            if (rest.Bytes > 0 && rest.Bytes < whole.Bytes)
                Row(rest, indent + "(other keys)");
        }

        void Row(Sizes sizes, string name, string? keys = null) => text.Append(Line(
            keys ?? sizes.Keys.ToString(CultureInfo.InvariantCulture),
            ByteCount.Format((ulong)sizes.LiveBytes),
            ByteCount.Format((ulong)sizes.HistoryBytes),
            string.Create(CultureInfo.InvariantCulture, $"{100.0 * sizes.Bytes / Math.Max(usage.Total.Bytes, 1):0}%"),
            name));
    }

    private void WriteTo(Utf8JsonWriter json)
    {
        json.WriteNumber("revision", usage.Header.Revision);
        json.WriteBoolean("partial", usage.Partial);
        WriteObject("total", usage.Total);
        json.WriteObjects("prefixes", usage.Prefixes, row =>
        {
            WriteRow(row);
            json.WriteNumber("depth", row.Depth);
        });
        WriteObject("rest", usage.Rest);
        json.WriteObjects("largestKeys", usage.Keys, row =>
        {
            WriteRow(row);
            json.WriteBoolean("cut", row.Cut);
        });

        void WriteObject(string name, Sizes sizes)
        {
            json.WriteStartObject(name);
            Write(json, sizes);
            json.WriteEndObject();
        }

        void WriteRow(UsageRow row)
        {
            byte[] name = NameOf(row);
            json.WriteString("name", Encoding.UTF8.GetString(name));
            json.WriteBase64String("key", name);
            Write(json, row.Sizes);
        }
    }

    private byte[] NameOf(UsageRow row) => [.. request.Prefix.Span, .. row.Name.Span];
}
