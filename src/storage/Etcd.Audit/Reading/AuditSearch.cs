using Etcd.Audit.Format;
using Etcd.Audit.Records;
using Etcd.Encryption;

namespace Etcd.Audit.Reading;

/// <summary>A line that was found, and those of its keys that were asked for.</summary>
public sealed record SearchMatch(AuditLine Line, Place Place, IReadOnlyList<LineKey> Keys)
{
    /// <inheritdoc cref="Verification.IsVerified"/>
    public bool IsVerified { get; init; }
}

/// <param name="Matches">Oldest first.</param>
/// <param name="Older">Matches that were left out for the limit.</param>
/// <param name="Unreadable">Lines that are not of an audit log.</param>
/// <param name="Lost">Lines that the members counted as lost in that time, with the upper bounds.</param>
/// <param name="Verification">Of all lines, whatever their time.</param>
public sealed record SearchResult(IReadOnlyList<SearchMatch> Matches, long Older, long Unreadable, long Lost, Verification Verification)
{
    /// <summary>The IDs of the members of that time whose logs are not among the files. Null if no checkpoint lists the members.</summary>
    public IReadOnlyList<string>? UnsearchedMembers { get; init; }

    /// <summary>Rejected calls of clients in that time that have no line of their own.</summary>
    public long CountedRejections { get; init; }

    /// <summary>The lines whose names need another key than the rest, and why; null if there are none.</summary>
    public (long Lines, KeyException Failure)? Locked { get; init; }
}

/// <summary>Finds the lines that meet all conditions; a null one is always met.</summary>
public sealed record AuditSearch
{
    private static readonly string[] s_folderVerbs = [.. Verbs.All.Where(static verb => verb.HasFolders).Select(static verb => verb.Name)];

    /// <summary>Rejections that have no line of their own are counted for a minute, and then get one line.</summary>
    private static readonly TimeSpan s_countingDelay = TimeSpan.FromMinutes(2);

    public byte[]? Key { get; init; }

    public byte[]? Prefix { get; init; }

    /// <summary>The caller, the name in its certificate, or the user that a request is about, such as a failed login.</summary>
    public byte[]? User { get; init; }

    /// <summary>The verb of the request, or of what it does to a key. So <c>delete</c> also finds a transaction or a lease that deletes.
    /// </summary>
    public IReadOnlySet<string>? VerbNames { get; init; }

    public DateTimeOffset? Since { get; init; }

    /// <summary>The last moment that is included.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>The keys that open sealed names.</summary>
    public Keyring Keys { get; init; } = Keyring.None;

    /// <summary>Searches without evidence from elsewhere.</summary>
    public SearchResult Run(IEnumerable<AuditFile> files, int limit)
    {
        ChainVerifier verifier = Read(files, limit, out Func<Verification, SearchResult> finish);
        return finish(verifier.Conclude([], []));
    }

    /// <param name="limit">Of the newest matches that are kept.</param>
    /// <param name="finish">Gives the result, once the verifier has concluded.</param>
    public ChainVerifier Read(IEnumerable<AuditFile> files, int limit, out Func<Verification, SearchResult> finish)
    {
        var newest = new PriorityQueue<SearchMatch, (DateTimeOffset Time, long Sequence)>();
        var names = new NameOpener((envelope, file) => Keys.Open(envelope, file));
        long older = 0, unreadable = 0, lost = 0, counted = 0;
        HashSet<string> members = [], pastEnd = [];
        Dictionary<string, string[]> lastMembers = [];
        finish = verification => new SearchResult(
            WithoutCopies(
            [
                .. newest.UnorderedItems.OrderBy(static item => item.Priority)
                    .Select(item => item.Element with { IsVerified = verification.IsVerified(item.Element.Place) }),
            ]),
            older, unreadable, lost, verification)
        {
            CountedRejections = counted,
            Locked = names.Failure is { } locked ? (names.Locked, locked) : null,
            UnsearchedMembers = lastMembers.Count == 0 ? null :
            [
                .. members.Union(members.Count > 0 ? [] : lastMembers.Values.SelectMany(static ids => ids))
                    .Except(verification.Chains.Select(static chain => chain.First.Text("memberId"))).Order(StringComparer.Ordinal),
            ],
        };
        ChainVerifier verifier = ChainVerifier.Read(files, (line, place) =>
        {
            if (line is not null)
                names.Follow(line, place);
            if (line is not null && !(line.Time < Since))
                line = names.Open(line, place);
            unreadable += line is null ? 1 : 0;
            string[] listed = line is { IsCheckpoint: true } ? line.Text("members").Split(',', StringSplitOptions.RemoveEmptyEntries) : [];
            bool isLate = line is not null && IsPastEnd(line, pastEnd);
            if (listed.Length > 0 && !(isLate && lastMembers.ContainsKey(line!.Chain)))
                lastMembers[line!.Chain] = listed;
            if (line is null || line.Time < Since)
                return;
            if (line.Text("via") != "peer" && !(line.Time - Until > s_countingDelay))
                counted += line.Details.Sum(static each => each.Name == "count" && uint.TryParse(each.Value, out uint calls) ? calls : 0);
            if (isLate)
                return;
            members.UnionWith(listed);
            // A member that was added a moment ago is in no checkpoint yet.
            if (line.Verb == Verbs.MemberAdd.Name && line.Index != 0)
                members.UnionWith(line.Details.Where(static each => each.Name == "member").Select(static each => each.Value));
            if (line.IsCheckpoint)
                lost += CountOf(line, "lost") + CountOf(line, "lostAtMost");
            else if (Match(line, place) is { } match)
                newest.Enqueue(match, (line.Time, line.Sequence));
            if (newest.Count > limit && newest.TryDequeue(out _, out _))
                older++;
        });
        return names is { Failure: { } wrongKey, HasOpenedAny: false } ? throw wrongKey : verifier;
    }

    /// <summary>Whether a line is about the time after <see cref="Until"/>. A checkpoint reports a loss only afterwards, and a replayed
    /// line has the time of the restart. So these two belong to the time until their member has recorded a later call.</summary>
    /// <param name="pastEnd">The members whose last call so far is later.</param>
    private bool IsPastEnd(AuditLine line, HashSet<string> pastEnd)
    {
        if (Until is null)
            return false;
        string member = line.Text("member");
        if (line.Time <= Until)
            pastEnd.Remove(member);
        else if (!line.IsCheckpoint && line.Text("stage") != "replayed")
            pastEnd.Add(member);
        return pastEnd.Contains(member);
    }

    /// <summary>A forged count must not cancel a real one.</summary>
    private static long CountOf(AuditLine line, string name) => Math.Clamp(line.Number(name), 0, uint.MaxValue);

    /// <summary>Every member records some entries. Of one entry, the lines of the member that took the call are kept, or the first's.
    /// An unverified line never displaces a verified one.</summary>
    private static SearchMatch[] WithoutCopies(SearchMatch[] matches)
    {
        var members = matches.GroupBy(EntryOf).ToDictionary(
            static copies => copies.Key,
            static copies => copies.MinBy(static match => (!match.IsVerified, match.Line.Text("stage") != ""))!.Line.Text("member"));
        return [.. matches.Where(match => match.Line.Text("stage") != "applied" || members[EntryOf(match)] == match.Line.Text("member"))];

        static (ulong, long, string) EntryOf(SearchMatch match) => (match.Line.Index, match.Line.Number("revision"), match.Line.Verb);
    }

    private SearchMatch? Match(AuditLine line, Place place)
    {
        if (User is not null && !NamesOf(line).Any(name => KeyText.ToBytes(name).AsSpan().SequenceEqual(Cut(User))))
            return null;
        LineKey[] keys = [.. line.Keys.Where(static key => !key.IsSkipped)];
        if (VerbNames?.Contains(line.Verb) == false)
        {
            keys = [.. keys.Where(key => VerbNames.Contains(VerbOf(key)))];
            if (keys.Length == 0)
                return null;
        }
        if (Key is null && Prefix is null)
            return new SearchMatch(line, place, keys);
        // A range that was applied lists what it deleted. It did nothing to the other keys in it.
        bool listsDeleted = line.Index != 0 && line.Text("result") == "OK";
        bool hasFolders = !listsDeleted && s_folderVerbs.Contains(line.Verb);
        keys = [.. keys.Where(key => !(listsDeleted && key is { Operation: "delete", End.Length: > 0 }) && IsWanted(key, hasFolders))];
        return keys.Length > 0 ? new SearchMatch(line, place, keys) : null;
    }

    private static string VerbOf(LineKey key) => key.Operation switch
    {
        LineKey.Deleted or LineKey.DeletedBetween => Verbs.Delete.Name,
        "compare" => Verbs.Get.Name,
        var same => same,
    };

    private static IEnumerable<string> NamesOf(AuditLine line) =>
        [line.Text("user"), line.Text("certificate"),
            .. line.Details.Where(static each => each.Name == "user").Select(static each => each.Value)];

    private static ReadOnlySpan<byte> Cut(byte[] wanted) => wanted.AsSpan(0, Math.Min(wanted.Length, Subject.MaxKeyBytes));

    private bool IsWanted(LineKey found, bool mayBeFolder)
    {
        byte[] key = KeyText.ToBytes(found.Key), end = KeyText.ToBytes(found.End);
        if (found.Operation == LineKey.DeletedBetween)
            end = [.. end, 0];
        return (Key is null || KeyRanges.Contains(key, end, Cut(Key)) || (mayBeFolder && KeyRanges.IsFolderOf(key, Key)))
            && (Prefix is null || KeyRanges.Overlaps(key, end, Cut(Prefix)) || (mayBeFolder && KeyRanges.IsFolderOf(key, Prefix)));
    }
}
