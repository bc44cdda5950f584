using System.Globalization;
using Etcd.Audit.Format;
using Etcd.Audit.Reading;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcdutl.Archive;

namespace Etcdutl.Audit;

/// <summary><c>audit search</c>.</summary>
internal static class SearchCommand
{
    private const int ShownKeys = 3;

    public static Command Create() => new Command
    {
        Use = "search <file>...",
        Short = "Shows who did what to a key, a prefix or as a user, from the audit logs of any members",
        Run = invocation =>
        {
            Run(invocation);
            return Task.CompletedTask;
        },
    }.With(
        Flag.Text("key", "", @"Requests for this key, and ranges and leases that deleted it (\xNN is any byte)"),
        Flag.Text("prefix", "", "The same for all keys with this prefix"),
        Flag.Text("user", "", "Requests by or about this user, failed logins included"),
        Flag.Text("since", "", "Only from this time on: \"2026-12-26 14:05\", \"10m ago\""),
        Flag.Unsigned("limit", 10_000, "Show only so many of the newest lines", largest: int.MaxValue));

    private static void Run(Invocation invocation)
    {
        AuditFile[] files = AuditCommands.FilesOf(invocation, "etcdutl audit search FILE... [--key K] [--prefix P] [--user U] [--since T]");
        string format = invocation.Flags.Text("write-out");
        if (format is not ("simple" or "table" or "json"))
            throw new ExitException(ExitCode.BadFeature, $"audit search has the output formats simple, table and json, not {format}");
        var search = new AuditSearch
        {
            Key = BytesOf(invocation, "key"),
            Prefix = BytesOf(invocation, "prefix"),
            User = BytesOf(invocation, "user"),
            Since = SinceOf(invocation),
        };
        SearchResult found = search.Run(files, invocation.Flags.Unsigned("limit") is > 0 and var limit ? (int)limit : int.MaxValue);
        if (format == "json")
        {
            foreach (SearchMatch match in found.Matches)
                invocation.Terminal.Out.Write([.. match.Line.Bytes.Span, (byte)'\n']);
        }
        else if (found.Matches.Count > 0)
        {
            string[] header = ["time (utc)", "member", "verb", "user", "address", "result", "revision", "what"];
            invocation.Terminal.Out.Write(TextTable.Render(header, [.. found.Matches.Select(RowOf)]));
        }
        invocation.Terminal.Out.Flush();
        foreach (string remark in RemarksOn(found))
            invocation.Terminal.Error.WriteLine(remark);
    }

    private static IEnumerable<string> RemarksOn(SearchResult found)
    {
        if (found.Matches.Count == 0)
            yield return "no line matches";
        if (found.Older > 0)
            yield return $"left out {Plural.Of(found.Older, "older line")}; --limit 0 shows all";
        if (found.Lost > 0)
            yield return $"warning: the members lost up to {Plural.Of(found.Lost, "line")} in this time";
        if (found.Unreadable > 0)
            yield return $"warning: skipped {Plural.Of(found.Unreadable, "unreadable line")}; `etcdutl audit verify` shows where";
    }

    private static byte[]? BytesOf(Invocation invocation, string flag) => !invocation.Flags.IsChanged(flag) ? null
        : invocation.Flags.Text(flag) is { Length: > 0 } text ? KeyText.ToBytes(GoString.Encode(text))
        : throw CommandRun.BadArguments($"--{flag} is empty; leave it out to match all");

    private static DateTimeOffset? SinceOf(Invocation invocation)
    {
        if (!invocation.Flags.IsChanged("since"))
            return null;
        string text = invocation.Flags.Text("since");
        try
        {
            return new LocalTime(invocation.Terminal).Parse(text);
        }
        catch (FormatException problem)
        {
            string cause = text.Length > 0 && text.All(char.IsAsciiDigit) ? $"for Unix seconds write @{text}" : problem.Message;
            throw CommandRun.BadArguments($"invalid --since \"{text}\": {cause}");
        }
    }

    private static string[] RowOf(SearchMatch match)
    {
        AuditLine line = match.Line;
        // A key that was deleted is shown once, not again as the key of its request.
        HashSet<string> deleted = [.. match.Keys.Where(static key => key.Operation == LineKey.Deleted).Select(static key => key.Key)];
        LineKey[] keys = [.. match.Keys.Where(key => key is not { Operation: "delete", End: "" } || !deleted.Contains(key.Key))];
        string[] what =
        [
            .. keys.Take(ShownKeys).Select(Describe),
            .. keys.Length > ShownKeys ? [$"{keys.Length - ShownKeys} more"] : Array.Empty<string>(),
            .. line.Details.Select(static detail => $"{detail.Name} {detail.Value}"),
        ];
        string[] cells =
        [
            line.Time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture),
            line.Text("member"),
            line.Verb,
            line.Text("user") is { Length: > 0 } user ? user
                : line.Text("certificate") is { Length: > 0 } name ? $"CN={name}"
                : line.Text("via") == "server" ? "(server)" : "",
            line.Text("address"),
            line.Text("result") is { Length: > 0 } result ? result : $"({line.Text("stage")})",
            line.Number("revision") is > 0 and var revision ? revision.ToString(CultureInfo.InvariantCulture) : "",
            string.Join(", ", what),
        ];
        // The server escapes control characters, but the file may have been edited.
        return [.. cells.Select(static cell => string.Concat(cell.Select(static letter => char.IsControl(letter) ? '?' : letter)))];
    }

    private static string Describe(LineKey key) => key switch
    {
        { Operation: LineKey.DeletedBetween } => $"deleted unlisted keys from {key.Key} to {key.End}",
        { End: "" } => $"{key.Operation} {key.Key}",
        _ => $"{key.Operation} [{key.Key}, {key.End})",
    };
}
