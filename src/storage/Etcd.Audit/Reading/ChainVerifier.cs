using Etcd.Audit.Format;
using Etcd.Cryptography;

namespace Etcd.Audit.Reading;

/// <summary>Finds edited, removed, inserted and reordered lines (docs/formats/audit.md#verification).</summary>
/// <remarks><code>
/// files ─→ each line to its chain ─→ RecentLinks: takes out abandoned lines ─→ ChainCheck: the rest must be unbroken
/// </code></remarks>
public sealed class ChainVerifier
{
    private readonly OrderedDictionary<string, RecentLinks> _chains = new(StringComparer.Ordinal);
    private readonly Findings _findings = new();
    private readonly Action<AuditLine?, Place>? _seen;
    private readonly List<string> _emptyFiles = [];
    private long _lines;

    private ChainVerifier(Action<AuditLine?, Place>? seen) => _seen = seen;

    /// <summary>Those that the files have.</summary>
    public IEnumerable<ChainReport> Chains => Checks.Select(static check => check.Report);

    private IEnumerable<ChainCheck> Checks => _chains.Values.Select(static chain => chain.Check);

    /// <summary><see cref="Read(IEnumerable{AuditFile}, Action{AuditLine, Place})"/> and <see cref="Conclude"/>.</summary>
    public static Verification Verify(
        IEnumerable<AuditFile> files, IReadOnlyCollection<string> publicKeys, IReadOnlyList<AuditLine> kept) =>
        Read(files).Conclude(publicKeys, kept);

    /// <param name="files">Of any members, in any order.</param>
    /// <param name="seen">Gets the very lines that are verified, even if a file changes meanwhile; null for an unreadable one.</param>
    public static ChainVerifier Read(IEnumerable<AuditFile> files, Action<AuditLine?, Place>? seen = null)
    {
        var verifier = new ChainVerifier(seen);
        var heads = files.Select(static file => (File: file, Head: file.Read().Select(static each => each.Line).FirstOrDefault(IsSigned)));
        foreach (var chain in heads.GroupBy(static file => file.Head?.Chain)
            .OrderBy(static chain => chain.Min(static file => file.Head?.Time)))
        {
            foreach ((AuditFile file, AuditLine? head) in chain.OrderBy(static file => file.Head?.Sequence))
                verifier.ReadFile(file, head);
        }
        foreach (RecentLinks chain in verifier._chains.Values)
            chain.End();
        return verifier;
    }

    /// <summary>Compares what was read with the evidence. Call it once.</summary>
    /// <param name="publicKeys">In hex. With these or with <paramref name="kept"/>, a chain with another key is a problem.</param>
    /// <param name="kept">Checkpoints with valid signatures, from a place that is trusted.</param>
    /// <param name="local">The last checkpoint of the member on this machine. It counts only if the files have that member's lines, and
    /// says nothing about the keys of other members.</param>
    public Verification Conclude(IReadOnlyCollection<string> publicKeys, IReadOnlyList<AuditLine> kept, AuditLine? local = null)
    {
        HashSet<string> trusted = new([.. publicKeys, .. kept.Select(static line => line.PublicKey)], StringComparer.OrdinalIgnoreCase);
        if (local is not null && Chains.Any(chain => IsOfSameMember(chain.First, local)))
            kept = [.. kept, local];
        ILookup<string, AuditLine> keptOf = kept.OrderBy(static line => line.Sequence).ToLookup(static line => line.Chain);
        foreach (ChainCheck check in Checks)
        {
            check.Report.IsTrusted = trusted.Contains(check.Report.First.PublicKey);
            if (!check.Report.IsTrusted && trusted.Count > 0)
                check.Distrust();
            check.Compare([.. keptOf[check.Report.First.Chain]]);
        }
        foreach (ChainReport chain in Chains.Where(chain => chain.FirstSequence > 1 && FollowsAGivenChain(chain)))
        {
            _findings.Problem(
                $"seq 1 to {chain.FirstSequence - 1} of chain {chain.First.Chain} are missing, "
                + $"although the files have older lines of {chain.First.Text("member")}");
        }
        AuditLine[] absent = [.. keptOf.Where(chain => !_chains.ContainsKey(chain.Key)).Select(static chain => chain.Last())];
        foreach (AuditLine later in absent.Where(ContinuesAGivenLog))
        {
            // A successor on the same machine appends to the same file, so its absence remains a problem.
            string successor = Chains.Any(chain => chain.First.Text("memberId") == later.Text("memberId"))
                ? ""
                : ". That chain is of a new member with the same name; if it runs on another machine, give its log too";
            _findings.Problem(
                $"{later.Text("member")} signed seq {later.Sequence} of chain {later.Chain} at {later.Text("time")}, which is in none of "
                + $"the files: the end of its log was cut off, or a later file was not given{successor}");
        }
        string[] unusedKeys = [.. publicKeys.Except(Chains.Select(static one => one.First.PublicKey), StringComparer.OrdinalIgnoreCase)];
        // Without an empty file, these may be the logs of members that the caller has left out.
        IEnumerable<string> missing = absent.Where(line => !ContinuesAGivenLog(line))
            .Select(static line => $"chain {line.Chain} of {line.Text("member")}, signed up to seq {line.Sequence},")
            .Concat(unusedKeys.Select(static key => $"the log of the key {key}"));
        foreach (string log in _emptyFiles.Count > 0 ? missing : [])
            _findings.Problem($"{log} is in none of the files, and {_emptyFiles[0]} has no line: a log may have been emptied");
        return new Verification([.. Chains], _findings.Problems, _findings.Notes)
        {
            Unverified = [.. _findings.Unverified],
            Absent = absent,
            UnusedKeys = unusedKeys,
            EmptyFiles = _emptyFiles,
            Gaps = [.. Checks.SelectMany(static check => check.Gaps)],
            Verified = [.. Checks.SelectMany(static check => check.Covered).OrderBy(static lines => lines.First.Ordinal)],
        };
    }

    private static bool IsOfSameMember(AuditLine one, AuditLine other) =>
        one.Text("memberId") == other.Text("memberId") && one.Text("clusterId") == other.Text("clusterId");

    private static bool IsSigned(AuditLine? line) => line is { IsCheckpoint: true } && Ed25519Key.IsSupported && line.HasValidSignature();

    /// <returns>Why a line with a valid signature does not count as signed; null if it does.</returns>
    private static string? FindFlaw(AuditLine checkpoint, ChainReport chain) =>
        checkpoint.PublicKey != chain.First.PublicKey ? "this checkpoint is signed by another key than the start of its chain"
        : checkpoint.Number("version") is not Checkpoint.Version and var version ? $"this is format version {version}; use a newer etcdutl"
        : null;

    private bool FollowsAGivenChain(ChainReport later) => Chains.Any(chain => !ReferenceEquals(chain, later)
        && chain.First.Text("member") == later.First.Text("member") && chain.LastSigned.Time < later.First.Time);

    private bool ContinuesAGivenLog(AuditLine absent) =>
        Chains.Any(chain => chain.First.Text("member") == absent.Text("member") && chain.First.Time < absent.Time);

    private void ReadFile(AuditFile file, AuditLine? head)
    {
        if (head is null && !file.Read().Any())
            _emptyFiles.Add(file.Name);
        RecentLinks? chain = head is null ? null : ChainOf(head);
        long before = _lines;
        bool hasSigned = false;
        foreach ((long number, AuditLine? line) in file.Read(number => SkipUnfinished(new Place(file.Name, number, ++_lines))))
        {
            var place = new Place(file.Name, number, ++_lines);
            _seen?.Invoke(line, place);
            if (chain is null)
            {
                if (place.Ordinal == before + 1)
                    _findings.Problem($"{file.Name} has no signed line: it is not an audit log, or only a piece of one");
                _findings.CannotVerify(new LineRange(place, place), Doubt.Broken);
            }
            else if (line is null)
            {
                chain.Add(Link.Junk(place));
            }
            else if (IsSigned(line))
            {
                chain = AddSigned(chain, line, place, beginsFile: !hasSigned);
                hasSigned = true;
            }
            else
            {
                string? flaw = line.IsCheckpoint ? "the signature of this checkpoint is wrong" : null;
                chain.Add(new Link(place, line.Sequence, line.Hash, line.Previous, Signed: null, flaw));
            }
        }
    }

    private void SkipUnfinished(Place place) => _findings.CannotVerify(new LineRange(place, place), Doubt.Unsigned);

    /// <returns>Its chain, to which the unsigned lines after it belong.</returns>
    private RecentLinks AddSigned(RecentLinks before, AuditLine line, Place place, bool beginsFile)
    {
        RecentLinks chain = ChainOf(line);
        if (chain != before && line.Sequence == 1 && line.Flag("torn"))
            before.AbandonUnsigned();
        string? flaw = FindFlaw(line, chain.Check.Report);
        chain.Add(new Link(place, line.Sequence, line.Hash, line.Previous, flaw is null ? line : null, flaw) { BeginsFile = beginsFile });
        return chain;
    }

    private RecentLinks ChainOf(AuditLine checkpoint)
    {
        if (!_chains.TryGetValue(checkpoint.Chain, out RecentLinks? chain))
            _chains[checkpoint.Chain] = chain = new RecentLinks(new ChainCheck(new ChainReport(checkpoint), _findings), _findings);
        return chain;
    }
}
