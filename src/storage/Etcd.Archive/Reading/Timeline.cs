using Etcd.Archive.Format;

namespace Etcd.Archive.Reading;

/// <summary>A recoverable span, and the segments that have its marks.</summary>
/// <param name="Last">Null for a base that the chain never reached: it is a span of one moment.</param>
internal sealed record Run(Mark From, Mark To, long ChainStart, long FirstSequence, SegmentHeader? Last);

/// <summary>What one timeline holds at one moment. Reading it takes a request for each base and a few for each gap, however long the
/// chain is.</summary>
public sealed class Timeline
{
    private Timeline(TimelineReader reader, ChainEnd end) => (Reader, End) = (reader, end);

    public TimelineReader Reader { get; }

    public ChainEnd End { get; }

    /// <summary>The last readable segment. It may lie after the last span, while the base that follows a gap is not complete.</summary>
    public SegmentHeader Head => End.Head.Header;

    public TimelineName Name => Head.Timeline;

    /// <summary>Oldest first.</summary>
    public IReadOnlyList<BaseHeader> Bases { get; private init; } = [];

    public Proof? LastProof { get; private init; }

    /// <summary>What was found unreadable on the way. Only <see cref="ArchiveCheck"/> looks at every object.</summary>
    public IReadOnlyList<ArchiveException> Damage { get; private init; } = [];

    /// <summary>Oldest first.</summary>
    public IReadOnlyList<RecoverableSpan> Spans => SpansOf(Runs);

    /// <summary>Segments that <see cref="Inventory"/> has found missing.</summary>
    public IReadOnlyList<Hole> Holes { get; private init; } = [];

    /// <summary>An earlier timeline of the archive is encrypted. Only <see cref="ReadAllAsync"/> knows that.</summary>
    internal bool FollowsEncryption { get; private set; }

    /// <summary>The first segment that the head or a base shows to be encrypted.</summary>
    internal long? FirstEncrypted => Bases.Select(static each => each.Anchor.EncryptedSince).Append(Head.EncryptedSince).Min();

    internal IReadOnlyList<Run> Runs { get; private init; } = [];

    /// <summary>Oldest first.</summary>
    public static async Task<IReadOnlyList<Timeline>> ReadAllAsync(IObjectStore store, CancellationToken cancellationToken)
    {
        List<Timeline> all = [];
        foreach (int number in await TimelineReader.ListTimelinesAsync(store, cancellationToken))
        {
            if (await ReadAsync(new TimelineReader(store, number), id: null, cancellationToken) is not { } timeline)
                continue;
            timeline.FollowsEncryption = all.Exists(static earlier => earlier.FirstEncrypted is not null);
            all.Add(timeline);
        }
        return all;
    }

    /// <param name="id">If the caller knows it.</param>
    /// <returns>Null if it has neither a segment nor a base.</returns>
    public static async Task<Timeline?> ReadAsync(TimelineReader reader, string? id, CancellationToken cancellationToken)
    {
        List<ArchiveException> damage = [];
        IReadOnlyList<BaseHeader> bases = await reader.ListBasesAsync(damage, cancellationToken);
        // One foreign object must not decide which timeline this is.
        string[] ids = [.. bases.Select(static each => each.Anchor.Timeline.Id).Distinct()];
        (ChainEnd? end, Proof? proof) = await reader.FindProvenEndAsync(id ?? (ids is [var only] ? only : null), bases, cancellationToken);
        if (end is null && bases is [.., var last])
        {
            ArchiveException missing = ArchiveObject.Missing(reader.Store, reader.Names.Log);
            end = new ChainEnd(new(last.Anchor, last.AnchorHash), last.Anchor.Sequence + 1, missing);
        }
        if (end is null)
            return null;
        TimelineName name = end.Head.Header.Timeline;
        damage.AddRange(bases.Where(each => each.Anchor.Timeline != name).Select(each => reader.Foreign(reader.Names.Base(each.Name))));
        bases = [.. bases.Where(each => each.Anchor.Timeline == name)];
        if (end.Damage is not null)
            damage.Add(end.Damage);
        return new Timeline(reader, end)
        {
            Bases = bases,
            Runs = await FindRunsAsync(reader, end.Head.Header, bases, damage, cancellationToken),
            LastProof = proof,
            Damage = damage,
        };
    }

    /// <summary>Whether an earlier timeline was still written after this one began.</summary>
    public bool IsForkOf(Timeline other) => other.Name.Number < Name.Number
        && (other.Head.Mark.Time > (Runs is [var first, ..] ? first.From : Head.Mark).Time
            || Bases.Any(each => each.EarlierEnds?.GetValueOrDefault(other.Name.Number, long.MaxValue) < other.Head.Sequence));

    /// <summary>The spans, with the segments that were written since this was read.</summary>
    public IReadOnlyList<RecoverableSpan> SpansUpTo(SegmentHeader head) =>
        Runs is [.., var last] && last.ChainStart == head.ChainStart && head.Mark.Index >= last.To.Index
            ? SpansOf([.. Runs.SkipLast(1), last with { To = head.Mark }])
            : Spans;

    /// <summary>This timeline, less what has been found missing.</summary>
    internal async Task<Timeline> WithoutAsync(
        ICollection<string> bases, IReadOnlyList<Hole> holes, IEnumerable<ArchiveException> causes, CancellationToken cancellationToken)
    {
        List<ArchiveException> damage = [.. Damage, .. causes];
        BaseHeader[] whole = [.. Bases.Where(each => !bases.Contains(each.Name))];
        IReadOnlyList<Run> runs = bases.Count == 0 ? Runs : await FindRunsAsync(Reader, Head, whole, damage, cancellationToken);
        return new Timeline(Reader, End) { Bases = whole, Runs = runs, LastProof = LastProof, Damage = damage, Holes = holes };
    }

    // Holes count only here. A restore still tries them: the object may have been put back.
    private RecoverableSpan[] SpansOf(IReadOnlyList<Run> runs)
    {
        IEnumerable<RecoverableSpan> spans =
            runs.Select((run, i) => new RecoverableSpan(run.From, run.To, FollowsGap: i > 0 && run.ChainStart != runs[i - 1].ChainStart));
        return [.. Holes.Concat(LastProof?.Holes ?? []).Aggregate(spans, (whole, hole) => whole.SelectMany(span => Around(hole, span)))];
    }

    private IEnumerable<RecoverableSpan> Around(Hole hole, RecoverableSpan span)
    {
        Mark? next = Bases.FirstOrDefault(each => each.Anchor.Sequence >= hole.Sequence)?.Mark;
        if (span.To.Index <= hole.Before.Index || span.From.Index >= next?.Index)
        {
            yield return span;
            yield break;
        }
        if (span.From.Index <= hole.Before.Index)
            yield return span with { To = hole.Before };
        if (next?.Index <= span.To.Index)
            yield return new RecoverableSpan(next, span.To, FollowsGap: true);
    }

    // Walks back from run to run: each segment names the first of its run.
    private static async Task<IReadOnlyList<Run>> FindRunsAsync(
        TimelineReader reader, SegmentHeader head, IReadOnlyList<BaseHeader> bases, List<ArchiveException> damage,
        CancellationToken cancellationToken)
    {
        List<Run> runs = [];
        try
        {
            for (SegmentHeader? last = head; last is not null && bases.Count > 0 && last.Sequence >= bases[0].Anchor.Sequence;)
            {
                if (await FindRunAsync(reader, last, bases, cancellationToken) is { } run)
                    runs.Add(run);
                if (last.RunStart <= bases[0].Anchor.Sequence)
                    break;
                last = (await reader.FindEndAsync(head.Timeline.Id, last.RunStart, cancellationToken))?.Head.Header;
            }
        }
        catch (ArchiveException failure) when (failure.Error == ArchiveError.Damaged)
        {
            damage.Add(failure);
        }
        runs.AddRange(bases
            .Where(each => !runs.Exists(run => run.ChainStart == each.Anchor.ChainStart && run.Last!.LastIndex >= each.Mark.Index))
            .Select(static each => new Run(each.Mark, each.Mark, each.Anchor.ChainStart, each.Anchor.Sequence, Last: null)).ToArray());
        return [.. runs.OrderBy(static run => run.ChainStart).ThenBy(static run => run.To.Index).ThenBy(static run => run.FirstSequence)];
    }

    /// <returns>Null if no base leads to it.</returns>
    private static async Task<Run?> FindRunAsync(
        TimelineReader reader, SegmentHeader last, IReadOnlyList<BaseHeader> bases, CancellationToken cancellationToken)
    {
        if (bases.FirstOrDefault(each => each.Anchor.ChainStart == last.ChainStart && each.Mark.Index <= last.LastIndex) is not { } first)
            return null;
        Mark from = first.Mark;
        if (first.Anchor.Sequence < last.RunStart
            && (await reader.ReadHeaderAsync(last.RunStart, last.Timeline.Id, cancellationToken)).Header.Mark is var start
            && start.Index >= from.Index)
        {
            from = start;
        }
        Mark to = last.Mark.Index > from.Index || (last.Mark.Index == from.Index && last.Mark.Time > from.Time) ? last.Mark : from;
        return new Run(from, to, last.ChainStart, Math.Max(first.Anchor.Sequence, last.RunStart), last);
    }
}
