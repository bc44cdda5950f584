using Etcd.Archive.Format;

namespace Etcd.Archive.Reading;

/// <summary>Whether an archive still has objects from before its members began to encrypt.</summary>
public static class PlainData
{
    /// <summary>Looks at this timeline and the earlier ones, with a few requests for each.</summary>
    public static async Task<bool> IsGoneAsync(Timeline timeline, CancellationToken cancellationToken)
    {
        if (!await IsEncryptedAsync(timeline, cancellationToken))
            return false;
        IObjectStore store = timeline.Reader.Store;
        foreach (int number in await TimelineReader.ListTimelinesAsync(store, cancellationToken))
        {
            if (number < timeline.Name.Number
                && await Timeline.ReadAsync(new TimelineReader(store, number), id: null, cancellationToken) is { } earlier
                && !await IsEncryptedAsync(earlier, cancellationToken))
            {
                return false;
            }
        }
        return true;
    }

    /// <summary>Whether a bucket with versioning still keeps deleted objects that may be plain. The retention deletes a base before its
    /// segments, so those expire last.</summary>
    public static async Task<bool> IsKeptAsync(Timeline timeline, IObjectVersions versions, CancellationToken cancellationToken)
    {
        // What an earlier timeline's deleted objects held cannot be told from their names.
        for (int number = 1; number < timeline.Name.Number; number++)
        {
            if (await versions.FindFirstDeletedAsync(new ObjectNames(number).Log, cancellationToken) is not null)
                return true;
        }
        ObjectNames names = timeline.Reader.Names;
        return timeline.Head.EncryptedSince is > 1 and var since
            && await versions.FindFirstDeletedAsync(names.Log, cancellationToken) is { } first
            && string.CompareOrdinal(first, names.Segment(since)) < 0;
    }

    // A base is written by the writer of its anchor, so its parts are encrypted if that is.
    private static async Task<bool> IsEncryptedAsync(Timeline timeline, CancellationToken cancellationToken)
    {
        if (timeline.Head.EncryptedSince is not { } since
            || timeline.Bases.Any(each => each.Anchor.Sequence < since && each.KeyNames is null))
        {
            return false;
        }
        TimelineReader reader = timeline.Reader;
        foreach (long folder in await reader.ListNumbersAsync(reader.Names.Log, cancellationToken))
        {
            if ((await reader.ListNumbersAsync(reader.Names.LogFolder(folder), cancellationToken)).FirstOrDefault() is > 0 and var oldest)
                return oldest >= since;
        }
        return true;
    }
}
