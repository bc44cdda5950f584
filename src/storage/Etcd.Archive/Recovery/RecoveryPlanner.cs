using System.Globalization;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Foundation;

namespace Etcd.Archive.Recovery;

/// <summary>Finds a moment in an archive, or says why it is not there. It never picks another one instead.</summary>
/// <param name="timelines">All of the archive, oldest first.</param>
public sealed class RecoveryPlanner(IObjectStore store, IReadOnlyList<Timeline> timelines)
{
    /// <summary>Even an idle cluster's marks are closer. A longer step may be a clock's, so a time within it may lie elsewhere.</summary>
    private static readonly TimeSpan s_longestStep = TimeSpan.FromSeconds(20);

    private string ListCommand => ShellLine.Of($"`etcdutl archive list {store.Url}` shows what can be restored");

    /// <exception cref="ArchiveException">The archive does not have the moment, or has it twice.</exception>
    public async Task<RecoveryPlan> PlanAsync(RecoveryTarget target, CancellationToken cancellationToken)
    {
        Timeline[] chosen = [.. timelines.Where(each => each.Name.Number == (target.Timeline ?? each.Name.Number))];
        if (chosen.Length == 0 && timelines.Count > 0)
            throw Rejected($"the archive has no timeline {target.Timeline}", ListCommand);
        (Timeline Timeline, Run Run)[] runs =
            [.. chosen.SelectMany(each => (target.Time is null ? JoinAcrossClockSteps(each.Runs) : each.Runs).Select(run => (each, run)))];
        if (runs.Length == 0)
        {
            throw chosen.SelectMany(static each => each.Damage).FirstOrDefault() ?? Rejected(
                chosen.Length == 0 ? $"{store.Url} holds no archive" : $"{store.Url} has no complete base yet",
                "use the members' --archive-url; `etcdctl archive status` shows it, and whether they write to it");
        }
        if (target is { Revision: null, Time: null, Index: null })
            return Newest(chosen);
        (Timeline timeline, Run[] having) = Choose(runs, target);
        if (timeline.Head.Lost is null)
            CheckNoFork(timeline, chosen);
        if (having.Length > 1 && target.Time is not null)
            return await PlanAfterClockStepAsync(timeline, having, target, cancellationToken);
        BaseHeader? copy = timeline.Bases.FirstOrDefault(each => each.Mark.Revision == target.Revision);
        try
        {
            return await PlanWithinAsync(timeline, having[0], target, cancellationToken);
        }
        catch (ArchiveException failure) when (failure.Error == ArchiveError.Damaged && copy is not null)
        {
            return new RecoveryPlan(timeline, [copy], copy.Anchor.Sequence, copy.Mark.Index, Revision: null, copy.Mark.Time);
        }
    }

    /// <summary>Shows two histories, of which only the operator knows the right one.</summary>
    public static ArchiveException Fork(string cause, Timeline earlier, Timeline later) => Rejected(
        cause + string.Concat(new[] { earlier, later }.Select(static each =>
            $"\n  timeline {each.Name.Number}: cluster {each.Name.ClusterId:x}, up to {Print(each.Head.Mark)}")),
        $"choose one with --timeline {earlier.Name.Number} or --timeline {later.Name.Number}");

    private static void CheckNoFork(Timeline wanted, Timeline[] all)
    {
        if (all.FirstOrDefault(wanted.IsForkOf) is { } rival)
        {
            throw Fork(
                $"timeline {rival.Name.Number} was still written after timeline {wanted.Name.Number} began: two clusters used this archive",
                rival, wanted);
        }
    }

    private static string Print(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    private static string Print(Mark mark) => $"revision {mark.Revision} at {Print(mark.Time)}";

    private static ArchiveException Rejected(string message, string fix) => new(ArchiveError.Rejected, message, fix);

    /// <returns>Negative if the mark is before the target.</returns>
    private static int Compare(Mark mark, RecoveryTarget target) =>
        target.Revision is { } revision ? mark.Revision.CompareTo(revision)
        : target.Time is { } time ? mark.Time.CompareTo(time)
        : mark.Index.CompareTo(target.Index!.Value);

    // Revisions and indexes ascend whatever the clock does.
    private static List<Run> JoinAcrossClockSteps(IReadOnlyList<Run> runs)
    {
        List<Run> joined = [];
        foreach (Run run in runs)
        {
            if (joined is [.., { Last: not null } before] && before.ChainStart == run.ChainStart && run.Last is not null)
                joined[^1] = before with { To = run.To, Last = run.Last };
            else
                joined.Add(run);
        }
        return joined;
    }

    private static bool Has(Run run, RecoveryTarget target) =>
        Compare(run.From, target) <= 0 && (Compare(run.To, target) >= 0 || target.Index <= run.Last?.LastIndex);

    private static RecoveryPlan Plan(Timeline timeline, Run run, long lastSequence, ulong lastIndex, long? revision, DateTimeOffset time)
    {
        IEnumerable<BaseHeader> bases = timeline.Bases.Where(each =>
            each.Anchor.ChainStart == run.ChainStart && each.Mark.Index <= lastIndex && !(each.Mark.Revision > revision)
            && (run.Last is not null || each.Mark.Index == lastIndex));
        return new RecoveryPlan(timeline, [.. bases.Reverse()], lastSequence, lastIndex, revision, time);
    }

    private static RecoveryPlan Plan(Timeline timeline, Run run, long lastSequence, Mark mark) =>
        Plan(timeline, run, lastSequence, mark.Index, revision: null, mark.Time) with { KnownRevision = mark.Revision };

    private RecoveryPlan Newest(Timeline[] chosen)
    {
        Timeline newest = chosen[^1];
        if (newest.Runs.Count == 0)
            throw Rejected($"timeline {newest.Name.Number} has no complete base yet", $"choose another with --timeline; {ListCommand}");
        CheckNoFork(newest, chosen);
        Run run = newest.Runs[^1];
        if (newest.End.Damage is { } damage)
        {
            string fix = $"put the original object back, or take the last moment before it: --rev {run.To.Revision}";
            throw new ArchiveException(ArchiveError.Damaged, damage.Message, fix);
        }
        if (run.ChainStart != newest.Head.ChainStart)
        {
            throw Rejected(
                $"the archive ends in a gap: the cluster reached {Print(newest.Head.Mark)}, but no base was completed after the gap",
                $"take the last moment before the gap, {Print(run.To.Time)}: --rev {run.To.Revision}");
        }
        return Plan(newest, run, run.Last?.Sequence ?? 0, run.Last?.LastIndex ?? run.To.Index, revision: null, run.To.Time);
    }

    private static (Timeline, Run[]) Choose((Timeline Timeline, Run Run)[] runs, RecoveryTarget target)
    {
        string wanted = target.Revision is { } revision ? $"revision {revision}"
            : target.Time is { } time ? Print(time)
            : $"index {target.Index}";
        (Timeline Timeline, Run Run)[] having = [.. runs.Where(each => Has(each.Run, target))];
        if (having.Select(static each => each.Timeline.Name.Number).Distinct().ToArray() is { Length: > 1 } numbers)
            throw Rejected($"timelines {string.Join(" and ", numbers)} each have {wanted}", "choose one with --timeline");
        if (having.Length > 0)
            return (having[0].Timeline, [.. having.Select(static each => each.Run)]);
        Mark? before = runs.Select(static each => each.Run.To).LastOrDefault(mark => Compare(mark, target) < 0);
        Mark? after = runs.Select(static each => each.Run.From).FirstOrDefault(mark => Compare(mark, target) > 0);
        throw (before, after) switch
        {
            (null, _) => Rejected(
                $"{wanted} is before the oldest recoverable moment, {Print(after!)}", $"the oldest is --rev {after!.Revision}"),
            (_, null) => Rejected(
                $"{wanted} is after the newest recoverable moment, {Print(before)}", $"the newest is --rev {before.Revision}"),
            _ => Rejected(
                $"{wanted} lies in a gap between {Print(before)} and {Print(after)}",
                $"use --rev {before.Revision} or --rev {after.Revision}"),
        };
    }

    /// <summary>A clock that jumped ahead and was set back leaves a run that has the skipped time only as a pause.</summary>
    private async Task<RecoveryPlan> PlanAfterClockStepAsync(
        Timeline timeline, Run[] having, RecoveryTarget target, CancellationToken cancellationToken)
    {
        List<RecoveryPlan> plans = [];
        foreach (Run run in having)
        {
            try
            {
                plans.Add(await PlanWithinAsync(timeline, run, target, cancellationToken));
            }
            catch (ArchiveException pause) when (pause.Error == ArchiveError.Rejected && (plans.Count > 0 || run != having[^1]))
            {
                // Another run has the time, or may have it.
            }
        }
        return plans is [var only] ? only : throw Rejected(
            $"the archive has {Print(target.Time!.Value)} more than once: a member's clock was set back", $"use --rev; {ListCommand}");
    }

    private static async Task<RecoveryPlan> PlanWithinAsync(
        Timeline timeline, Run run, RecoveryTarget target, CancellationToken cancellationToken)
    {
        if (run.Last is null)
            return Plan(timeline, run, 0, run.To);
        Mark start = run.From;
        if (Compare(start, target) == 0)
            return Plan(timeline, run, run.Last.Sequence, start);
        // The nearest base bounds the search, so that damage before it is not in the way.
        long low = timeline.Bases.Select(static each => each.Anchor)
            .LastOrDefault(each => each.Sequence > run.FirstSequence && each.Sequence <= run.Last.Sequence
                && (target.Index is null ? Compare(each.Mark, target) < 0 : each.LastIndex < target.Index))?.Sequence ?? run.FirstSequence;
        Func<SegmentHeader, bool> isReached =
            target.Index is { } index ? header => header.LastIndex >= index
            : target.Time is null ? header => Compare(header.Mark, target) >= 0
            : header => Compare(header.Mark, target) > 0;
        (SegmentHeader? before, SegmentHeader? reached) = await SegmentSearch.RunAsync(
            async sequence => (await timeline.Reader.ReadHeaderAsync(sequence, timeline.Name.Id, cancellationToken)).Header,
            low, run.Last, isReached);
        if (target.Time is not { } time)
            return Plan(timeline, run, reached!.Sequence, target.Index ?? reached.LastIndex, target.Revision, reached.Mark.Time);
        Mark mark = before is not null && before.Mark.Index >= start.Index ? before.Mark : start;
        if (reached?.Mark is { } next && time - mark.Time > Mark.Precision
            && (next.Time - mark.Time > s_longestStep || (next.Index != mark.Index && time - next.Since > Mark.Precision)))
        {
            throw Rejected(
                $"nothing was archived between {Print(mark)} and {Print(next)}: members or store were down, or a clock jumped",
                next.Revision == mark.Revision
                    ? $"use --rev {mark.Revision}"
                    : $"use --rev with a revision from {mark.Revision} to {next.Revision}");
        }
        return Plan(timeline, run, reached?.Sequence ?? run.Last.Sequence, mark);
    }
}
