using Etcd.Archive.Format;
using Etcd.Archive.Reading;

namespace Etcd.Archive.Stores.Rest;

/// <summary>Finds the deleted objects that a bucket keeps by listing them.</summary>
/// <remarks>On Azure and Google, the roles for objects cannot read lifecycle rules. So a missing rule is recognized by its effect: the
/// deleted bases of many weeks pile up.</remarks>
internal sealed class ListedVersions(RestStore store, Func<TimeSpan, string> fixFor) : IObjectVersions
{
    /// <summary>It leaves room for the common rule of 30 days.</summary>
    private const int MostDays = 35;

    public string Fix => fixFor(TimeSpan.Zero);

    public string FixFor(TimeSpan lifetime) => fixFor(lifetime);

    public async Task<bool> DoExpireAsync(CancellationToken cancellationToken)
    {
        if (await TimelineReader.ListTimelinesAsync(store, cancellationToken).ConfigureAwait(false) is not [_, ..] timelines)
            return true;
        DateTimeOffset? oldest = null;
        string bases = new ObjectNames(timelines.Max()).Bases;
        await foreach (ObjectVersion version in store.ListVersionsAsync(bases, cancellationToken).ConfigureAwait(false))
        {
            if (version.IsDeleted && version.Created - (oldest ??= version.Created) > TimeSpan.FromDays(MostDays))
                return false;
        }
        return true;
    }

    public async Task<string?> FindFirstDeletedAsync(string folder, CancellationToken cancellationToken)
    {
        await foreach (ObjectVersion first in store.ListVersionsAsync(folder, cancellationToken).ConfigureAwait(false))
            return first.IsDeleted ? first.Key[store.Place.Prefix.Length..] : null;
        return null;
    }
}
