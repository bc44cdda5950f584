using Etcd.Archive;
using Etcd.Archive.Forks;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Foundation.Remedies;

namespace Etcd.Server.Archiving;

/// <summary>Finds out whether another cluster of this archive is running (docs/adr/0072-forks-and-fences.md). The archive's thread looks;
/// the results are for any.</summary>
internal sealed class ForkWatch(IObjectStore store, ArchiveSource source, TimelineClaim claim, ChainFollower chain, TimeProvider clock)
{
    /// <summary>Between two looks of a member that follows the chain, on a quiet day. The writer looks twice as often.</summary>
    public static readonly TimeSpan QuietInterval = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan s_alertInterval = TimeSpan.FromSeconds(5), s_longestPause = TimeSpan.FromSeconds(45);

    /// <summary>The members of one cluster see the end of a fork within this time of each other.</summary>
    private static readonly TimeSpan s_peersLag = 3 * s_alertInterval;

    /// <summary>Every so many looks, timelines are listed: their next segment's number may have been skipped.</summary>
    private const int LooksPerListing = 20;

    /// <summary>So many fit into a base's header.</summary>
    private const int MostEnds = 32;

    private readonly SortedDictionary<int, Watched> _timelines = [];
    private readonly SortedDictionary<ulong, Activity> _beacons = [];
    private long? _lookedAt;
    private long _looks, _hadCauseToSignalAt;
    private bool _hasHadTimeline;
    private volatile Result _result = new(Fork: null, IsQuiet: false, Ends: null);

    /// <summary>Null unless another cluster is running.</summary>
    public Problem? Fork => _result.Fork;

    /// <summary>All other timelines and beacons were seen to stand still.</summary>
    public bool IsQuiet => _result.IsQuiet;

    /// <inheritdoc cref="BaseHeader.EarlierEnds"/>
    public IReadOnlyDictionary<int, long>? EarlierEnds => _result.Ends;

    private SegmentHeader? OwnHead => chain.IsOwn ? chain.End!.Head.Header : null;

    /// <summary>The last segments of the growing timelines of other clusters.</summary>
    private IEnumerable<SegmentHeader> Rivals => _timelines.Values.Where(static each => each.Activity.IsAlive)
        .Select(static each => each.End?.Head.Header).OfType<SegmentHeader>().Where(IsAnothers);

    private TimeSpan Interval => !IsQuiet || !chain.IsOwn ? s_alertInterval
        : OwnHead!.WriterId == source.MemberId ? QuietInterval / 2
        : QuietInterval;

    /// <param name="isFenced">This cluster takes no writes, so it is nobody's rival.</param>
    public async Task LookIfDueAsync(bool isFenced, CancellationToken cancellationToken)
    {
        if (isFenced || !claim.IsOriginalOrSuccessor)
        {
            (_result, _lookedAt) = (new Result(Fork: null, IsQuiet: false, Ends: null), null);
            _timelines.Clear();
            _beacons.Clear();
            return;
        }
        TimeSpan pause = _lookedAt is { } last ? clock.GetElapsedTime(last) : TimeSpan.MaxValue;
        if (pause < Interval)
            return;
        IReadOnlyList<string> names = await store.ListAsync("", cancellationToken);
        await ObserveTimelinesAsync(ObjectNames.TimelinesIn(names), isContinuous: pause < s_longestPause, cancellationToken);
        ObserveBeacons([.. Beacon.In(names)], isContinuous: pause < s_longestPause);
        (_result, _lookedAt) = (Judge(), clock.GetTimestamp());
        // No segment tells the other side of this cluster.
        if (Fork is not null && !chain.IsOwn && await source.ConfirmAsync(cancellationToken))
            await Beacon.AdvanceAsync(store, names, source.ClusterId, cancellationToken);
    }

    private async Task ObserveTimelinesAsync(IReadOnlyList<int> numbers, bool isContinuous, CancellationToken cancellationToken)
    {
        int[] others = [.. numbers.Where(number => number != OwnHead?.Timeline.Number)];
        foreach (int gone in _timelines.Keys.Except(others).ToArray())
            _timelines.Remove(gone);
        bool lists = !isContinuous || ++_looks % LooksPerListing == 0;
        foreach (int number in others)
        {
            Watched? known = _timelines.GetValueOrDefault(number);
            ChainEnd? end = await FindEndAsync(number, known?.End, lists || known is null, cancellationToken);
            Watched watched = _timelines[number] = new Watched(known?.Activity ?? new Activity(clock), end);
            // A timeline that appears may have been copied back, so only its growth counts.
            watched.Activity.Observe(end?.NextSequence ?? 1, isContinuous && known?.End is not null);
        }
    }

    /// <summary>Takes two requests if the timeline has not grown.</summary>
    /// <remarks>A cluster that returns after its retention has passed may write the next segment and delete it between two looks. It has
    /// then deleted the known head too.</remarks>
    private async Task<ChainEnd?> FindEndAsync(int number, ChainEnd? known, bool lists, CancellationToken cancellationToken)
    {
        var reader = new TimelineReader(store, number);
        try
        {
            return lists || await reader.FindHeaderAsync(known?.NextSequence ?? 1, id: null, cancellationToken) is not null
                || (known is not null && await reader.FindHeaderAsync(known.Head.Header.Sequence, id: null, cancellationToken) is null)
                ? await reader.FindEndAsync(id: null, long.MaxValue, cancellationToken)
                : known;
        }
        catch (ArchiveException failure) when (failure.Error == ArchiveError.Damaged)
        {
            return known; // Damage to one timeline must not hide the others.
        }
    }

    private void ObserveBeacons(Beacon[] listed, bool isContinuous)
    {
        // A beacon with this cluster's id can be a rival's, because a forced cluster keeps the id. So its count is forgotten for as long
        // as this cluster's own members may be the ones that advance it.
        if (!_hasHadTimeline || Rivals.Any())
            (_hadCauseToSignalAt, _hasHadTimeline) = (clock.GetTimestamp(), chain.IsOwn);
        if (clock.GetElapsedTime(_hadCauseToSignalAt) < s_peersLag)
            _beacons.Remove(source.ClusterId);
        foreach (Beacon beacon in listed)
            _beacons.TryAdd(beacon.ClusterId, new Activity(clock));
        foreach ((ulong cluster, Activity activity) in _beacons.ToArray())
        {
            long count = listed.Where(each => each.ClusterId == cluster).Select(static each => each.Count).DefaultIfEmpty().Max();
            activity.Observe(count, isContinuous && activity.Count is not null);
            if (count == 0 && activity.IsSilent)
                _beacons.Remove(cluster);
        }
    }

    private Result Judge()
    {
        IEnumerable<string> writing =
            Rivals.Select(static head => $"cluster {head.Timeline.ClusterId:x} writes timeline {head.Timeline.Number}");
        IEnumerable<string> waiting = _beacons.Where(each => chain.IsOwn && each.Value.IsAlive)
            .Select(static each => $"cluster {each.Key:x} runs without a timeline");
        Dictionary<int, long> ends = _timelines.Where(each => each.Value.End is not null && !(each.Key >= OwnHead?.Timeline.Number))
            .Take(MostEnds).ToDictionary(static each => each.Key, static each => each.Value.End!.NextSequence - 1);
        return new Result(
            writing.Concat(waiting).FirstOrDefault() is { } other ? Describe(other) : null,
            _timelines.Values.Select(static each => each.Activity).Concat(_beacons.Values).All(static each => each.IsSilent),
            ends.Count > 0 ? ends : null);
    }

    /// <summary>Whether a timeline is known to be another cluster's. The id alone does not tell: <c>--force-new-cluster</c> and a take-over
    /// keep it, and this member's peers may have begun a timeline that it has not recognized yet.</summary>
    private bool IsAnothers(SegmentHeader head) =>
        head.Timeline.ClusterId != source.ClusterId || head.Timeline == claim.Current?.Former
        || (!claim.Covers(head) && (chain.IsOwn || head.Timeline == chain.Foreign));

    private Problem Describe(string other) => new(
        $"two clusters are running from the history in {store.Url}, and neither has the other's writes: {other}, and this one "
        + $"({source.ClusterId:x}) {(OwnHead is { } own ? $"writes timeline {own.Timeline.Number}" : "is not archived")}",
        "choose the cluster that stays, and point all clients at it. Run `etcdctl snapshot save fork.db` against the other one, and stop "
        + "all its members for good; this error ends within a minute of that");

    /// <param name="End">Null if the timeline has no readable segment.</param>
    private sealed record Watched(Activity Activity, ChainEnd? End);

    private sealed record Result(Problem? Fork, bool IsQuiet, IReadOnlyDictionary<int, long>? Ends);
}
