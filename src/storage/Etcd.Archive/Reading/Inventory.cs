using Etcd.Archive.Format;

namespace Etcd.Archive.Reading;

/// <summary>Finds the objects that have vanished from one timeline, by listings and the header of each base's last part. Each look
/// takes a few requests: it covers the newest base and segments, what was missing before, and in turn one of the older bases and folders.
/// One caller at a time.</summary>
/// <param name="retention">Zero keeps everything.</param>
public sealed class Inventory(TimeSpan retention)
{
    private const int PerFolder = ObjectNames.SegmentsPerFolder;

    private Dictionary<long, (Hole Hole, ArchiveException Cause)> _holes = [];
    private Dictionary<string, ArchiveException> _incomplete = [];
    private string? _oldestBase;
    private int _looks;
    private bool _looksAtAll;

    /// <summary>One look at every base and folder, for a reader who does not know the retention.</summary>
    public static Task<Timeline> TakeAsync(Timeline timeline, CancellationToken cancellationToken) =>
        new Inventory(TimeSpan.Zero) { _looksAtAll = true }.LookAsync(timeline, cancellationToken);

    /// <returns>The timeline without what is missing, which its <see cref="Timeline.Damage"/> names.</returns>
    public async Task<Timeline> LookAsync(Timeline timeline, CancellationToken cancellationToken)
    {
        _incomplete = await FindIncompleteBasesAsync(timeline, cancellationToken);
        _holes = await FindHolesAsync(timeline, cancellationToken);
        _looks++;
        List<ArchiveException> causes = [.. _incomplete.Values, .. _holes.Values.Select(static each => each.Cause)];
        if (!_looksAtAll && FindVanishedBase(timeline) is { } name)
            causes.Add(ArchiveObject.Missing(timeline.Reader.Store, timeline.Reader.Names.Base(name)));
        Hole[] holes = [.. _holes.Values.Select(static each => each.Hole)];
        return await timeline.WithoutAsync(_incomplete.Keys, holes, causes, cancellationToken);
    }

    // The retention deletes a base only when a later one is older than the period.
    private string? FindVanishedBase(Timeline timeline)
    {
        BaseHeader? first = timeline.Bases.Count > 0 ? timeline.Bases[0] : null;
        bool hasExpired = first is not null && retention > TimeSpan.Zero
            && timeline.Head.AgeMilliseconds - first.Anchor.AgeMilliseconds >= retention.TotalMilliseconds;
        _oldestBase ??= first?.Name ?? timeline.LastProof?.Base;
        if (first is not null && (hasExpired || string.CompareOrdinal(first.Name, _oldestBase) < 0))
            _oldestBase = first.Name;
        return timeline.Bases.Any(each => each.Name == _oldestBase) ? null : _oldestBase;
    }

    private async Task<Dictionary<string, ArchiveException>> FindIncompleteBasesAsync(
        Timeline timeline, CancellationToken cancellationToken)
    {
        (TimelineReader reader, int count) = (timeline.Reader, timeline.Bases.Count);
        Dictionary<string, ArchiveException> found = [];
        foreach (BaseHeader each in timeline.Bases
            .Where((each, i) => _looksAtAll || i == count - 1 || i == _looks % count || _incomplete.ContainsKey(each.Name)))
        {
            try
            {
                int parts = await reader.CountPartsAsync(each, cancellationToken);
                HashSet<long> present = [.. await reader.ListNumbersAsync(reader.Names.PartsOf(each.Name), cancellationToken)];
                if (Enumerable.Range(0, parts).FirstOrDefault(part => !present.Contains(part), -1) is >= 0 and var missing)
                    found[each.Name] = ArchiveObject.Missing(reader.Store, reader.Names.Part(each.Name, missing));
                else if (parts > 0) // A copy that ran out of room, or a crash of the store, leaves empty files.
                    await ArchiveObject.ReadStartAsync<PartHeader>(reader.Store, reader.Names.Part(each.Name, parts - 1), cancellationToken);
            }
            catch (ArchiveException damage) when (damage.Error == ArchiveError.Damaged)
            {
                found[each.Name] = damage;
            }
        }
        return found;
    }

    private async Task<Dictionary<long, (Hole, ArchiveException)>> FindHolesAsync(Timeline timeline, CancellationToken cancellationToken)
    {
        Dictionary<long, (Hole, ArchiveException)> found = [];
        if (timeline.Bases.Count == 0)
            return found;
        TimelineReader reader = timeline.Reader;
        (long first, long last) = (timeline.Bases[0].Anchor.Sequence, timeline.Head.Sequence);
        HashSet<long> folders = [.. await reader.ListNumbersAsync(reader.Names.Log, cancellationToken)];
        (long oldest, long newest) = (first / PerFolder, last / PerFolder);
        long inTurn = newest - (_looks % Math.Max(newest - oldest + 1, 1));
        for (long folder = oldest; folder <= newest; folder++)
        {
            bool isDue = _looksAtAll || folder == newest || folder == oldest || folder == inTurn || _holes.ContainsKey(folder);
            if (!isDue && folders.Contains(folder))
                continue;
            // Folders that are missing one after the other are one hole.
            long start = Math.Max(first, folder * PerFolder), key = folder;
            HashSet<long> present = [];
            if (folders.Contains(folder))
                present = [.. await reader.ListNumbersAsync(reader.Names.LogFolder(folder), cancellationToken)];
            else
                folder = folders.Where(each => each > key).Append(newest + 1).Min() - 1;
            long end = Math.Min(last, ((folder + 1) * PerFolder) - 1);
            while (start <= end && present.Contains(start))
                start++;
            while (start <= end && present.Contains(end))
                end--;
            if (start > end)
                continue;
            Mark before = await FindMarkBeforeAsync(timeline, start, cancellationToken) ?? timeline.Bases[0].Mark;
            found[key] = (new Hole(end, before), ArchiveObject.Missing(reader.Store, reader.Names.Segment(start)));
        }
        return found;
    }

    private static async Task<Mark?> FindMarkBeforeAsync(Timeline timeline, long sequence, CancellationToken cancellationToken)
    {
        try
        {
            return (await timeline.Reader.FindEndAsync(timeline.Name.Id, sequence, cancellationToken))?.Head.Header.Mark;
        }
        catch (ArchiveException failure) when (failure.Error == ArchiveError.Damaged)
        {
            return null;
        }
    }
}
