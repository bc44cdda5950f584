using Etcd.Archive.Forks;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;

namespace Etcd.Archive.Writing;

/// <summary>Deletes what no moment within the retention needs.</summary>
/// <remarks>It counts the time for which the timeline was written, not the calendar's, so that neither a wrong clock nor a long outage
/// deletes anything early. A base's own object goes first and segments last: an interruption leaves no base that lacks something.</remarks>
public sealed class Retention(Timeline timeline, TimeSpan period)
{
    private readonly IObjectStore _store = timeline.Reader.Store;
    private readonly ObjectNames _names = timeline.Reader.Names;

    /// <summary>Another cluster may be running, so only this timeline's own objects are deleted.</summary>
    public bool SparesOthers { get; init; }

    /// <summary>Whether a run may find something to delete. It makes no request.</summary>
    /// <param name="done">What the last run returned.</param>
    public bool IsDue(string? done) => OldestNeeded is { } oldest && oldest.Name != done;

    /// <summary>The newest base that is older than the period, if any: the first moment of the period is replayed from it.</summary>
    /// <remarks>Of two bases that overlapped, the later name may have the earlier anchor. Both then stay, because
    /// <see cref="ArchiveCheck"/> takes a missing base for damage if its name is above the oldest one's.</remarks>
    private BaseHeader? OldestNeeded => timeline.Bases.LastOrDefault(each =>
        timeline.Head.AgeMilliseconds - each.Anchor.AgeMilliseconds >= period.TotalMilliseconds
        && timeline.Bases.TakeWhile(earlier => earlier != each).All(earlier => IsBefore(earlier.Name, each)));

    /// <summary>Deletes a base, complete or not.</summary>
    public static async Task DeleteBaseAsync(IObjectStore store, ObjectNames names, string name, CancellationToken cancellationToken)
    {
        await store.DeleteAsync([names.Base(name)], cancellationToken);
        await DeleteInAsync(store, names.PartsOf(name), static _ => true, cancellationToken);
    }

    /// <param name="done">What the last run returned. Until another base expires, a run makes no request.</param>
    /// <returns>The name of the base before which nothing is left; null if that is unknown.</returns>
    public async Task<string?> RunAsync(string? done, CancellationToken cancellationToken)
    {
        if (OldestNeeded is not { } oldest || oldest.Name == done)
            return done;
        // If what would stay has failed its proof, what would go may be all that can be restored.
        if (timeline.LastProof is { Failure.Length: > 0 } failed && failed.AgeMilliseconds >= oldest.Anchor.AgeMilliseconds)
            return done;
        HashSet<string> kept = [.. timeline.Bases.SkipWhile(each => each != oldest).Select(static each => each.Name)];
        await DeleteBasesAsync(_names, name => !kept.Contains(name) && IsBefore(name, oldest), cancellationToken);
        await DeleteSegmentsAsync(timeline.Reader, oldest.Anchor.Sequence, cancellationToken);
        long lastProof = (await timeline.Reader.ListNumbersAsync(_names.Proofs, cancellationToken)).LastOrDefault();
        await DeleteInAsync(_store, _names.Proofs, Below(Math.Min(lastProof, oldest.Anchor.Sequence)), cancellationToken);
        if (SparesOthers)
            return done;
        foreach ((int number, long last) in oldest.EarlierEnds?.Where(each => each.Key < timeline.Name.Number) ?? [])
            await DeleteIfEndedAsync(new TimelineReader(_store, number), last, cancellationToken);
        IReadOnlyList<string> top = await _store.ListAsync("", cancellationToken);
        await Leftovers.DeleteAsync(_store, [.. Beacon.In(top).Select(static each => each.Name)], cancellationToken);
        foreach (string probe in top.Where(Leftovers.IsProbe))
            await Leftovers.DeleteAsync(_store, [probe], cancellationToken);
        return oldest.Name;
    }

    private static bool IsBefore(string name, BaseHeader other) => string.CompareOrdinal(name, other.Name) < 0;

    private static Func<string, bool> Below(long sequence) => name => ObjectNames.NumbersIn([name]).Any(number => number < sequence);

    private static async Task DeleteInAsync(
        IObjectStore store, string folder, Func<string, bool> isUnneeded, CancellationToken cancellationToken)
    {
        string[] names = [.. (await store.ListAsync(folder, cancellationToken)).Where(isUnneeded).Select(name => $"{folder}/{name}")];
        if (names.Length > 0)
            await store.DeleteAsync(names, cancellationToken);
    }

    /// <summary>Deletes an earlier timeline unless it has grown within the period: after a trial restore, it is the real cluster's. Its
    /// fence stays, because that cluster may return at any time.</summary>
    /// <param name="last">Its last segment when the period began.</param>
    private async Task DeleteIfEndedAsync(TimelineReader earlier, long last, CancellationToken cancellationToken)
    {
        if (await earlier.FindEndAsync(id: null, long.MaxValue, cancellationToken) is not { } end || end.NextSequence > last + 1)
            return;
        await DeleteBasesAsync(earlier.Names, static _ => true, cancellationToken);
        await DeleteInAsync(_store, earlier.Names.Proofs, Below(long.MaxValue), cancellationToken);
        await DeleteInAsync(_store, earlier.Names.Setups, Below(long.MaxValue), cancellationToken);
        await DeleteInAsync(_store, earlier.Names.Timeline, ObjectNames.IsReservation, cancellationToken);
        await DeleteInAsync(_store, earlier.Names.Timeline, RetentionNote.IsNote, cancellationToken);
        await DeleteSegmentsAsync(earlier, end.NextSequence, cancellationToken);
    }

    // Lists the parts' folders, not the bases, to find those of interrupted uploads too.
    private async Task DeleteBasesAsync(ObjectNames names, Func<string, bool> isUnneeded, CancellationToken cancellationToken)
    {
        foreach (string name in (await _store.ListAsync(names.Parts, cancellationToken)).Where(isUnneeded))
            await DeleteBaseAsync(_store, names, name, cancellationToken);
    }

    private async Task DeleteSegmentsAsync(TimelineReader reader, long before, CancellationToken cancellationToken)
    {
        foreach (long folder in await reader.ListNumbersAsync(reader.Names.Log, cancellationToken))
        {
            if (folder <= before / ObjectNames.SegmentsPerFolder)
                await DeleteInAsync(_store, reader.Names.LogFolder(folder), Below(before), cancellationToken);
        }
    }
}
