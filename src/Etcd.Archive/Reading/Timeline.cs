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

    internal IReadOnlyList<Run> Runs { get; private init; } = [];

    /// <summary>Oldest first.</summary>
    public static async Task<IReadOnlyList<Timeline>> ReadAllAsync(IObjectStore store, CancellationToken cancellationToken)
    {
        List<Timeline> all = [];
        foreach (int number in await TimelineReader.ListTimelinesAsync(store, cancellationToken))
        {
            if (await ReadAsync(new TimelineReader(store, number), cancellationToken) is { } timeline)
                all.Add(timeline);
        }
        return all;
    }

    /// <returns>Null if it has no segment.</returns>
    public static async Task<Timeline?> ReadAsync(TimelineReader reader, CancellationToken cancellationToken)
    {
        List<ArchiveException> damage = [];
        IReadOnlyList<BaseHeader> bases = await reader.ListBasesAsync(damage, cancellationToken);
        // One foreign object must not decide which timeline this is.
        string[] ids = [.. bases.Select(static each => each.Anchor.Timeline.Id).Distinct()];
        if (await reader.FindEndAsync(ids is [var only] ? only : null, long.MaxValue, cancellationToken) is not { } end)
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
            LastProof = await reader.ReadLastProofAsync(cancellationToken),
            Damage = damage,
        };
    }

    /// <summary>The spans, with the segments that were written since this was read.</summary>
    public IReadOnlyList<RecoverableSpan> SpansUpTo(SegmentHeader head) =>
        Runs is [.., var last] && last.ChainStart == head.ChainStart && head.Mark.Index >= last.To.Index
            ? SpansOf([.. Runs.SkipLast(1), last with { To = head.Mark }])
            : Spans;

    private static RecoverableSpan[] SpansOf(IReadOnlyList<Run> runs) =>
        [.. runs.Select((run, i) => new RecoverableSpan(run.From, run.To, FollowsGap: i > 0 && run.ChainStart != runs[i - 1].ChainStart))];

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
