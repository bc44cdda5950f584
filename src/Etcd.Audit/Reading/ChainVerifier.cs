using Etcd.Audit.Format;

namespace Etcd.Audit.Reading;

/// <summary>Finds edited, removed, inserted and reordered lines (docs/formats/audit.md#verification).</summary>
public sealed class ChainVerifier
{
    /// <summary>More lines than a member can abandon: it syncs after every few megabytes.</summary>
    private const int RecentLines = 1 << 17;

    private const int MostProblems = 1000;

    private readonly Dictionary<string, Chain> _chains = new(StringComparer.Ordinal);
    private readonly List<string> _problems = [], _notes = [];
    private readonly IReadOnlyList<AuditLine> _kept;
    private readonly HashSet<LineHash> _unseen;
    private Chain? _current;
    private int _problemsBeforeFile;

    private ChainVerifier(IReadOnlyList<AuditLine> kept) => (_kept, _unseen) = (kept, [.. kept.Select(static line => line.Hash)]);

    /// <param name="files">Of any members, in any order.</param>
    /// <param name="publicKeys">In hex. With these or with <paramref name="kept"/>, a chain with another key is a problem.</param>
    /// <param name="kept">Checkpoints with valid signatures, from a place that is trusted.</param>
    public static Verification Verify(IEnumerable<AuditFile> files, IReadOnlyCollection<string> publicKeys, IReadOnlyList<AuditLine> kept)
    {
        var verifier = new ChainVerifier(kept);
        var heads = files.Select(static file => (File: file, Head: file.Read().Select(static each => each.Line).FirstOrDefault(IsSigned)));
        foreach (var chain in heads.GroupBy(static file => file.Head?.Chain)
            .OrderBy(static chain => chain.Min(static file => file.Head?.Time)))
        {
            foreach ((AuditFile file, AuditLine? head) in chain.OrderBy(static file => file.Head?.Sequence))
                verifier.Read(file, head);
        }
        foreach (Chain chain in verifier._chains.Values)
            verifier.CheckTrust(chain, publicKeys);
        return new Verification([.. verifier._chains.Values.Select(static chain => chain.Report)], verifier._problems, verifier._notes);
    }

    private static bool IsSigned(AuditLine? line) => line is { IsCheckpoint: true } && line.HasValidSignature();

    private void Read(AuditFile file, AuditLine? head)
    {
        if (head is null)
        {
            if (file.Read().Any())
                Add($"{file.Name} has no signed line: it is not an audit log, or only a piece of one");
            return;
        }
        (_current, _problemsBeforeFile) = (ChainOf(head), _problems.Count);
        foreach ((long number, AuditLine? line) in file.Read())
        {
            if (line is null)
            {
                Add($"{file.Name}:{number}: this is not a line of an audit log");
                _current.HasJunk = true;
            }
            else
            {
                Check(line, new Place(file.Name, number));
            }
        }
    }

    private void Check(AuditLine line, Place place)
    {
        bool isSigned = IsSigned(line);
        Chain chain = _current = isSigned ? ChainOf(line) : _current!;
        if (isSigned && line.Flag("torn"))
            Resume(chain, line, place);
        if (FindBreak(chain, line, isSigned, place) is { } problem)
            Add(problem);
        if (line.IsCheckpoint && !isSigned)
            Add($"{place}: the signature of this checkpoint is wrong");
        else if (isSigned)
            CheckSigned(chain, line, place);
        if (chain.Recent.Count == 0 && chain.Report.LastSequence == 0)
            chain.Report.FirstSequence = line.Sequence;
        if (chain.Recent.Count == 2 * RecentLines)
            chain.Recent.RemoveRange(0, RecentLines);
        chain.Recent.Add(new Link(line.Sequence, line.Hash, place, _problems.Count));
        (chain.Report.LastSequence, chain.HasJunk, chain.HasStopped) = (line.Sequence, false, isSigned && line.Verb == Checkpoint.Stop);
    }

    private static string? FindBreak(Chain chain, AuditLine line, bool isSigned, Place place)
    {
        if (chain.Recent is not [.., var last])
            return isSigned && line.Verb is Checkpoint.Start or Checkpoint.Open ? null : $"{place}: the start of this file was removed";
        long missing = line.Sequence - last.Sequence - 1;
        if (missing == 0 && line.Previous == last.Hash)
            return chain.HasStopped && !isSigned ? $"{place}: this line was added after the member had stopped" : null;
        return missing == 0 ? $"{last.Place}: this line (seq {last.Sequence}) or the next was edited"
            : missing < 0 ? $"{place}: seq {line.Sequence} follows seq {last.Sequence}: lines were reordered or repeated"
            : chain.HasJunk && missing == 1 ? null
            : $"{place}: {(missing == 1 ? $"seq {last.Sequence + 1} is" : $"seq {last.Sequence + 1} to {line.Sequence - 1} are")} "
                + (place.File == last.Place.File ? "missing before this line" : $"missing before this file, after {last.Place.File}");
    }

    /// <summary>The member says that it has continued from an earlier line, so what came since is not a sign of tampering.</summary>
    private void Resume(Chain chain, AuditLine line, Place place)
    {
        int from = chain.Recent.FindLastIndex(link => link.Hash == line.Previous);
        // Without that line: all lines here are after it, so it is in a file that was not given.
        if (from < 0 && chain.Recent is [var oldest, ..] && oldest.Sequence < line.Sequence)
            return;
        int problems = from < 0 ? _problemsBeforeFile : chain.Recent[from].Problems;
        if (problems < _problems.Count || from + 1 < chain.Recent.Count)
        {
            string after = from < 0 ? "" : $" and after {chain.Recent[from].Place}";
            _notes.Add($"{place}: a crash or a disk error left lines before this one{after} that nothing protects");
        }
        _problems.RemoveRange(Math.Min(problems, _problems.Count), Math.Max(0, _problems.Count - problems));
        chain.Recent.RemoveRange(from + 1, chain.Recent.Count - from - 1);
    }

    private void CheckSigned(Chain chain, AuditLine line, Place place)
    {
        ChainReport report = chain.Report;
        if (line.Number("version") != Checkpoint.Version)
            throw new AuditException($"{place} is of format version {line.Number("version")}", "use a newer etcdutl");
        if (line.PublicKey != report.First.PublicKey)
            Add($"{place}: this checkpoint is signed by another key than the start of its chain");
        _unseen.Remove(line.Hash);
        if (line.Flag("unclean"))
            _notes.Add($"{place}: the member had crashed; its last reads and rejections before that may have no line");
        (report.LastSigned, report.Lost, report.LostAtMost) =
            (line, report.Lost + line.Number("lost"), report.LostAtMost + line.Number("lostAtMost"));
    }

    private void CheckTrust(Chain chain, IReadOnlyCollection<string> publicKeys)
    {
        ChainReport report = chain.Report;
        string name = $"chain {report.First.Chain} of {report.First.Text("member")}", key = report.First.PublicKey;
        AuditLine[] kept = [.. _kept.Where(line => line.Chain == report.First.Chain).OrderBy(static line => line.Sequence)];
        report.Kept = kept.LastOrDefault();
        report.IsTrusted = publicKeys.Contains(key, StringComparer.OrdinalIgnoreCase) || _kept.Any(line => line.PublicKey == key);
        if (!report.IsTrusted && publicKeys.Count + _kept.Count > 0)
            Add($"{name} is signed by the key {key}, which is none of the trusted keys");
        if (report.Kept is { } newest && newest.Sequence > report.LastSequence)
        {
            Add($"{name} ends at seq {report.LastSequence}, but the member signed seq {newest.Sequence} at {newest.Text("time")}: "
                + "its end was cut off, or a later file was not given");
        }
        foreach (AuditLine line in kept.Where(line => line.Sequence >= report.FirstSequence && line.Sequence <= report.LastSequence))
        {
            if (_unseen.Contains(line.Hash))
                Add($"{name} does not have the checkpoint that was kept for seq {line.Sequence}");
        }
    }

    private Chain ChainOf(AuditLine checkpoint)
    {
        if (!_chains.TryGetValue(checkpoint.Chain, out Chain? chain))
            _chains[checkpoint.Chain] = chain = new Chain(new ChainReport(checkpoint));
        return chain;
    }

    private void Add(string problem)
    {
        if (_problems.Count < MostProblems)
            _problems.Add(problem);
    }

    private readonly record struct Place(string File, long Number)
    {
        public override string ToString() => $"{File}:{Number}";
    }

    /// <param name="Problems">How many had been found up to and with this line.</param>
    private readonly record struct Link(long Sequence, LineHash Hash, Place Place, int Problems);

    private sealed record Chain(ChainReport Report)
    {
        public List<Link> Recent { get; } = [];

        /// <summary>Something that was reported already stands where its next line should be.</summary>
        public bool HasJunk { get; set; }

        public bool HasStopped { get; set; }
    }
}
