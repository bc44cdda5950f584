using Etcd.Audit.Format;

namespace Etcd.Audit.Reading;

/// <summary>Checks that the lines of one chain follow each other without exception, and finds those that a signature covers.</summary>
internal sealed class ChainCheck(ChainReport report, Findings findings)
{
    /// <summary>Since the last signature or break.</summary>
    private readonly List<LineRange> _unsigned = [];

    /// <summary>By sequence: the hashes of its checkpoints, and of the line before its first.</summary>
    private readonly Dictionary<long, LineHash> _hashes = [];
    private Link? _last;
    private bool _followsJunk;

    public ChainReport Report => report;

    public List<LineRange> Covered { get; } = [];

    public List<AuditLine> Gaps { get; } = [];

    private string Name => $"chain {report.First.Chain} of {report.First.Text("member")}";

    public void Add(in Link link)
    {
        if (!link.IsJunk && FindBreak(link) is { } broken)
        {
            // A line that was made unreadable is one problem, not two.
            if (!_followsJunk || link.Sequence != _last?.Sequence + 2)
                findings.Problem(broken);
            GiveUpUnsigned(Doubt.Broken);
        }
        if (link.Flaw is not null)
            findings.Problem($"{link.Place}: {link.Flaw}");
        _followsJunk = link.IsJunk;
        if (link.IsJunk)
        {
            findings.CannotVerify(link.Range, Doubt.Broken);
            return;
        }
        if (_last is null)
            (report.FirstSequence, _hashes[link.Sequence - 1]) = (link.Sequence, link.Previous);
        (_last, report.LastSequence) = (link, link.Sequence);
        if (link.Signed is { } checkpoint)
            Cover(checkpoint, link);
        else
            link.Range.AddTo(_unsigned);
    }

    public void End() => GiveUpUnsigned(Doubt.Unsigned);

    /// <summary>After <see cref="End"/>.</summary>
    /// <param name="kept">Checkpoints of this chain from elsewhere, oldest first.</param>
    public void Compare(IReadOnlyList<AuditLine> kept)
    {
        report.Kept = kept.Count > 0 ? kept[^1] : null;
        if (report.Kept is { } newest && newest.Sequence > report.LastSequence)
        {
            findings.Problem(
                $"{Name} ends at seq {report.LastSequence}, but the member signed seq {newest.Sequence} at {newest.Text("time")}: "
                + "its end was cut off, or a later file was not given");
        }
        foreach (AuditLine line in kept)
        {
            bool isInFiles = line.Sequence >= report.FirstSequence - 1 && line.Sequence <= report.LastSequence;
            if (line.PublicKey != report.First.PublicKey || (isInFiles && _hashes.GetValueOrDefault(line.Sequence) != line.Hash))
            {
                findings.Problem(
                    $"{Name} does not have the checkpoint that was kept for seq {line.Sequence}, of {line.Text("time")}: "
                    + "the log was set back or rewritten");
            }
        }
    }

    public void Distrust()
    {
        findings.Problem($"{Name} is signed by the key {report.First.PublicKey}, which is none of the trusted keys");
        foreach (LineRange lines in Covered)
            findings.CannotVerify(lines, Doubt.Broken);
        Covered.Clear();
    }

    private static bool MayBegin(in Link link) => link.Signed is { Verb: Checkpoint.Start or Checkpoint.Open } first
        && (!first.Flag("appended") || (first.Sequence == 1 && !link.BeginsFile));

    private string? FindBreak(in Link link)
    {
        if (_last is not { } last)
            return MayBegin(link) ? null : $"{link.Place}: the start of this file was removed";
        long missing = link.Sequence - last.Sequence - 1;
        if (missing == 0 && link.Previous == last.Hash)
        {
            return last.Signed?.Verb == Checkpoint.Stop && link.Signed is null
                ? $"{link.Place}: this line was added after the member had stopped"
                : null;
        }
        return missing == 0 ? $"{last.Place}: this line (seq {last.Sequence}) or the next was edited"
            : missing < 0 ? $"{link.Place}: seq {link.Sequence} follows seq {last.Sequence}: lines were reordered or repeated"
            : $"{link.Place}: {(missing == 1 ? $"seq {last.Sequence + 1} is" : $"seq {last.Sequence + 1} to {link.Sequence - 1} are")} "
                + (link.Place.File == last.Place.File ? "missing before this line" : $"missing before this file, after {last.Place.File}");
    }

    private void Cover(AuditLine checkpoint, in Link link)
    {
        // A member that starts knows these lines only from the file, which anybody may have changed while it was down.
        if (checkpoint.Verb == Checkpoint.Start)
            GiveUpUnsigned(Doubt.SignedLate);
        link.Range.AddTo(_unsigned);
        foreach (LineRange lines in _unsigned)
            lines.AddTo(Covered);
        _unsigned.Clear();
        _hashes[link.Sequence] = link.Hash;
        bool followsStop = report.LastSigned.Flag("stopping") && report.LastSigned.Sequence == link.Sequence - 1;
        if (checkpoint.Flag("unclean") && !followsStop)
            findings.Notes.Add($"{link.Place}: the member had crashed; its last reads and rejections before that may have no line");
        if (checkpoint.Flag("torn") && link.Sequence > 1)
        {
            findings.Notes.Add(
                $"{link.Place}: after a crash or a disk error the member continued from seq {link.Sequence - 1}; "
                + "nothing protects what it had written after that");
        }
        if (checkpoint.Verb == Checkpoint.Gap)
            Gaps.Add(checkpoint);
        (report.LastSigned, report.Lost, report.LostAtMost) =
            (checkpoint, report.Lost + checkpoint.Number("lost"), report.LostAtMost + checkpoint.Number("lostAtMost"));
    }

    private void GiveUpUnsigned(Doubt why)
    {
        foreach (LineRange lines in _unsigned)
            findings.CannotVerify(lines, why);
        _unsigned.Clear();
    }
}
