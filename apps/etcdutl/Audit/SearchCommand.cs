using System.Globalization;
using Etcd.Audit.Format;
using Etcd.Audit.Reading;
using Etcd.Audit.Records;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Cryptography;
using Etcd.Encryption;
using Etcd.Restoring;

namespace Etcdutl.Audit;

/// <summary><c>audit search</c>.</summary>
internal static class SearchCommand
{
    private const int ShownKeys = 3, ShownPlaces = 10;

    public static Command Create() => new Command
    {
        Use = "search <file>...",
        Short = "Shows who did what to a key, a prefix or as a user, from the audit logs of any members",
        Run = RunAsync,
    }.With(
        Flag.Text("key", "", @"Requests for this key, and ranges and leases that deleted it (\xNN is any byte)"),
        Flag.Text("prefix", "", "The same for all keys with this prefix"),
        Flag.Text("user", "", "Requests by or about this user, failed logins included"),
        Flag.List("verb", "", "Requests with these verbs, or that do this to a key: delete, put, \"user.*\", changes, reads"),
        Flag.Text("since", "", "Only from this time on: \"2026-12-26 14:05\", \"10m ago\""),
        Flag.Text("until", "", "Only up to this time"),
        KeyFlag.Create(),
        Flag.Unsigned("limit", 10_000, "Show only so many of the newest lines", largest: int.MaxValue)).With(Evidence.Flags());

    private static async Task RunAsync(Invocation invocation)
    {
        AuditFile[] files = AuditCommands.FilesOf(
            invocation, "etcdutl audit search FILE... [--key K] [--prefix P] [--user U] [--verb V] [--since T] [--until T]");
        string format = invocation.Format;
        if (format is not ("simple" or "table" or "json"))
            throw new ExitException(ExitCode.BadFeature, $"audit search has the output formats simple, table and json, not {format}");
        using Keyring keys = KeyFlag.ReadOrBorrow(invocation);
        var search = new AuditSearch
        {
            Keys = keys,
            Key = BytesOf(invocation, "key"),
            Prefix = BytesOf(invocation, "prefix"),
            User = BytesOf(invocation, "user"),
            VerbNames = VerbsOf(invocation),
            Since = TimeOf(invocation, "since"),
            Until = TimeOf(invocation, "until"),
        };
        if (search.Until < search.Since)
            throw CommandRun.BadArguments("--until is before --since");
        using Evidence evidence = await Evidence.OpenAsync(invocation);
        int limit = invocation.Flags.Unsigned("limit") is > 0 and var most ? (int)most : int.MaxValue;
        ChainVerifier verifier = search.Read(files, limit, out Func<Verification, SearchResult> finish);
        SearchResult found = finish(await evidence.ConcludeAsync(verifier, invocation.Interrupted));
        ByteWriter output = invocation.ResultOutput();
        if (invocation.WritesJson)
        {
            foreach (SearchMatch match in found.Matches)
                output.Write([.. match.Line.Bytes.Span, (byte)'\n']);
        }
        else if (found.Matches.Count > 0)
        {
            string[] header = ["time (utc)", "member", "verb", "user", "address", "result", "revision", "what"];
            output.Write(TextTable.Render(header, [.. found.Matches.Select(RowOf)]));
        }
        output.Flush();
        foreach (string remark in RemarksOn(found, evidence))
            invocation.Terminal.Error.WriteLine(TerminalText.Printable(remark));
        string leftOut = $"left out {Plural.Of(found.Older, "older line")}; --limit 0 shows all";
        if (found.Older > 0 && invocation.Flags.IsChanged("limit"))
            invocation.Terminal.Error.WriteLine(leftOut);
        else if (found.Older > 0)
            invocation.End(CommandOutcome.Incomplete(leftOut));
        foreach (string gap in GapsIn(found, search.Since, search.Until))
            invocation.End(CommandOutcome.Incomplete(TerminalText.Printable(gap)));
    }

    private static IEnumerable<string> RemarksOn(SearchResult found, Evidence evidence)
    {
        if (found.Matches.Count == 0)
            yield return "no line matches";
        if (!Ed25519Key.IsSupported)
            yield break;
        Place[] places = [.. found.Matches.Where(static match => !match.IsVerified).Select(static match => match.Place)];
        if (places.Length > 0)
        {
            yield return $"warning: the result has {Plural.Of(places.Length, "line")} that no signature covers: "
                + string.Join(", ", places.Take(ShownPlaces)) + (places.Length > ShownPlaces ? " and more" : "");
        }
        if (evidence.IsEmpty && found.Matches.Count > places.Length)
            yield return $"note: to check that the signatures are those of your members, give {Evidence.FlagNames}";
    }

    /// <summary>The reasons why a call that matches may be missing from the result.</summary>
    private static IEnumerable<string> GapsIn(SearchResult found, DateTimeOffset? since, DateTimeOffset? until)
    {
        Verification verified = found.Verification;
        if (found.Lost > 0)
            yield return $"the members lost up to {Plural.Of(found.Lost, "line")} in this time";
        if (found.CountedRejections > 0)
            yield return $"the members only counted {Plural.Of(found.CountedRejections, "rejected call")} in this time, without their keys";
        if (found.Locked is var (lines, failure))
            yield return $"the names of {Plural.Of(lines, "line")} were not searched: {failure.Message}";
        if (found.Unreadable > 0)
            yield return $"skipped {Plural.Of(found.Unreadable, "unreadable line")}; `etcdutl audit verify` shows where";
        if (verified.Chains.Count == 0)
            yield return "the files have no line of an audit log";
        if (!Ed25519Key.IsSupported)
            yield return $"no line is verified: {Ed25519Key.Unsupported}" + (OpenSslLibrary.IsPresent ? "" : $"; {OpenSslLibrary.Fix}");
        if (verified.Chains.Count == 0)
            yield break;
        if (found.UnsearchedMembers is not [])
        {
            yield return (found.UnsearchedMembers is { } ids
                ? $"the logs of other members were not given: {string.Join(", ", ids)}"
                : "these logs do not say whether the cluster has other members")
                + ". A call through another member may be only in that member's log";
        }
        foreach (string file in verified.EmptyFiles)
            yield return $"{file} has no line";
        foreach (AuditLine kept in verified.Absent.Where(kept => !(kept.Time < since)))
            yield return $"chain {kept.Chain} of {kept.Text("member")} is in none of the files, and was not searched";
        // Any other gap is recorded after the entries that it lacks, so an end time does not exclude it.
        IEnumerable<AuditLine> restores = verified.Gaps.Where(gap => Verification.IsRestore(gap) && !(gap.Time > until));
        foreach (AuditLine gap in verified.OpenGaps.Concat(restores).Where(gap => !(gap.Time < since)))
            yield return $"{AuditCommands.DescribeGap(gap)}. --since a later time leaves that out";
        foreach (ChainReport chain in verified.Chains.Where(chain => chain.FirstSequence > 1 && !(chain.First.Time <= since)))
            yield return $"the files of {chain.First.Text("member")} begin at {chain.First.Text("time")}; it wrote lines before that";
        if (verified.Problems.Count > 0)
        {
            yield return "the audit log is not intact, so lines may be missing or false; "
                + $"`etcdutl audit verify` shows {Plural.Of(verified.Problems.Count, "problem")}";
        }
    }

    private static byte[]? BytesOf(Invocation invocation, string flag) => !invocation.Flags.IsChanged(flag) ? null
        : invocation.Flags.Text(flag) is { Length: > 0 } text ? KeyText.ToBytes(GoString.Encode(text))
        : throw CommandRun.BadArguments($"--{flag} is empty; leave it out to match all");

    private static HashSet<string>? VerbsOf(Invocation invocation)
    {
        if (!invocation.Flags.IsChanged("verb"))
            return null;
        try
        {
            return [.. invocation.Flags.List("verb").DefaultIfEmpty("").SelectMany(Verbs.Named).Select(static verb => verb.Name)];
        }
        catch (FormatException unknown)
        {
            throw CommandRun.BadArguments($"invalid --verb: {unknown.Message}");
        }
    }

    private static DateTimeOffset? TimeOf(Invocation invocation, string flag)
    {
        if (!invocation.Flags.IsChanged(flag))
            return null;
        string text = invocation.Flags.Text(flag);
        try
        {
            return new LocalTime(invocation.Terminal).Parse(text);
        }
        catch (FormatException problem)
        {
            string cause = text.Length > 0 && text.All(char.IsAsciiDigit) ? $"for Unix seconds write @{text}" : problem.Message;
            throw CommandRun.BadArguments($"invalid --{flag} \"{text}\": {cause}");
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
            (match.IsVerified ? "" : "(not verified) ") + string.Join(", ", what),
        ];
        return [.. cells.Select(TerminalText.Printable)];
    }

    private static string Describe(LineKey key) => key switch
    {
        { Operation: LineKey.DeletedBetween } => $"deleted unlisted keys from {key.Key} to {key.End}",
        { End: "" } => $"{key.Operation} {key.Key}",
        _ => $"{key.Operation} [{key.Key}, {key.End})",
    };
}
