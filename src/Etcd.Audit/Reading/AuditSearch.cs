using Etcd.Audit.Format;
using Etcd.Audit.Records;

namespace Etcd.Audit.Reading;

/// <summary>A line that was found, and those of its keys that were asked for.</summary>
public sealed record SearchMatch(AuditLine Line, IReadOnlyList<LineKey> Keys);

/// <param name="Matches">Oldest first.</param>
/// <param name="Older">Matches that were left out for the limit.</param>
/// <param name="Unreadable">Lines that are not of an audit log.</param>
/// <param name="Lost">Lines that the members counted as lost in that time, with the upper bounds.</param>
public sealed record SearchResult(IReadOnlyList<SearchMatch> Matches, long Older, long Unreadable, long Lost);

/// <summary>Finds the lines that meet all conditions; a null one is always met.</summary>
public sealed record AuditSearch
{
    public byte[]? Key { get; init; }

    public byte[]? Prefix { get; init; }

    /// <summary>The caller, the name in its certificate, or the user that a request is about, such as a failed login.</summary>
    public byte[]? User { get; init; }

    public DateTimeOffset? Since { get; init; }

    /// <param name="limit">Of the newest matches that are kept.</param>
    public SearchResult Run(IEnumerable<AuditFile> files, int limit)
    {
        var newest = new PriorityQueue<SearchMatch, (DateTimeOffset Time, long Sequence)>();
        long older = 0, unreadable = 0, lost = 0;
        foreach ((_, AuditLine? line) in files.SelectMany(static file => file.Read()))
        {
            unreadable += line is null ? 1 : 0;
            if (line is null || line.Time < Since)
                continue;
            if (line.IsCheckpoint)
                lost += line.Number("lost") + line.Number("lostAtMost");
            else if (Match(line) is { } match)
                newest.Enqueue(match, (line.Time, line.Sequence));
            if (newest.Count > limit && newest.TryDequeue(out _, out _))
                older++;
        }
        SearchMatch[] matches = [.. newest.UnorderedItems.OrderBy(static item => item.Priority).Select(static item => item.Element)];
        return new SearchResult(WithoutCopies(matches), older, unreadable, lost);
    }

    /// <summary>Every member records some entries. Of one entry, the lines of the member that took the call are kept, or the
    /// first's.</summary>
    private static SearchMatch[] WithoutCopies(SearchMatch[] matches)
    {
        var members = matches.Select(static match => match.Line).Where(static line => line.Index != 0).GroupBy(EntryOf).ToDictionary(
            static lines => lines.Key, static lines => lines.OrderBy(static line => line.Text("stage") != "").First().Text("member"));
        return [.. matches.Where(match => match.Line.Text("stage") != "applied"
            || members[EntryOf(match.Line)] == match.Line.Text("member"))];

        static (ulong, long, string) EntryOf(AuditLine line) => (line.Index, line.Number("revision"), line.Verb);
    }

    private SearchMatch? Match(AuditLine line)
    {
        if (User is not null && !NamesOf(line).Any(name => KeyText.ToBytes(name).AsSpan().SequenceEqual(Cut(User))))
            return null;
        LineKey[] keys = [.. line.Keys.Where(static key => !key.IsSkipped)];
        if (Key is null && Prefix is null)
            return new SearchMatch(line, keys);
        // A range that was applied lists what it deleted. It did nothing to the other keys in it.
        bool listsDeleted = line.Index != 0 && line.Text("result") == "OK";
        keys = [.. keys.Where(key => !(listsDeleted && key is { Operation: "delete", End.Length: > 0 }) && IsWanted(key))];
        return keys.Length > 0 ? new SearchMatch(line, keys) : null;
    }

    private static IEnumerable<string> NamesOf(AuditLine line) =>
        [line.Text("user"), line.Text("certificate"),
            .. line.Details.Where(static each => each.Name == "user").Select(static each => each.Value)];

    private static ReadOnlySpan<byte> Cut(byte[] wanted) => wanted.AsSpan(0, Math.Min(wanted.Length, Subject.MaxKeyBytes));

    private bool IsWanted(LineKey found)
    {
        byte[] key = KeyText.ToBytes(found.Key), end = KeyText.ToBytes(found.End);
        if (found.Operation == LineKey.DeletedBetween)
            end = [.. end, 0];
        return (Key is null || KeyRanges.Contains(key, end, Cut(Key))) && (Prefix is null || KeyRanges.Overlaps(key, end, Cut(Prefix)));
    }
}
