using Etcd.Archive;
using Etcd.Archive.Forks;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Encryption;
using Etcd.Foundation.Remedies;

namespace Etcd.Server.Archiving;

/// <summary>Looks in the archive for a fence against this cluster, and passes it to the <see cref="FenceGate"/>. The archive's
/// thread.</summary>
internal sealed class FenceWatch(
    IObjectStore store, ArchiveSource source, TimelineClaim claim, ChainFollower chain, FenceGate gate, Keyring keys, TimeProvider clock)
{
    /// <summary>A chain that stands still for longer makes its cluster look lost, so a restore may follow at any moment.</summary>
    private static readonly TimeSpan s_usualStandstill = SegmentWriter.IdleInterval + TimeSpan.FromSeconds(3);

    private long? _lookedAt;
    private Claim? _lookedWith;
    private volatile Problem? _ignored;

    /// <summary>An object in a fence's place that could not be verified. Any thread.</summary>
    public Problem? Ignored => _ignored;

    private TimeSpan Interval =>
        gate.IsClosed ? SegmentWriter.IdleInterval
        : chain.IsCurrent && chain.Standstill < s_usualStandstill ? ForkWatch.QuietInterval
        : PendingMarks.Interval;

    /// <summary>Looks if that is due, which it is after a start and after each failure of the store.</summary>
    /// <returns>Whether the cluster is fenced.</returns>
    /// <exception cref="ArchiveException">The store fails.</exception>
    public async Task<bool> CheckAsync(CancellationToken cancellationToken)
    {
        if (_lookedAt is not { } last || clock.GetElapsedTime(last) >= Interval || !ReferenceEquals(_lookedWith, claim.Current))
        {
            (long began, Claim? current) = (clock.GetTimestamp(), claim.Current);
            await LookAsync(cancellationToken);
            (_lookedAt, _lookedWith) = (began, current);
        }
        return gate.IsClosed;
    }

    private async Task LookAsync(CancellationToken cancellationToken)
    {
        Problem? ignored = null;
        // A snapshot that is restored with the old flags has the fenced cluster's id, and no claim that names its timeline.
        IReadOnlyList<Fence> unclaimed = claim.Expected is null ? await Fences.FindAsync(store, source.ClusterId, cancellationToken) : [];
        IEnumerable<TimelineName> timelines =
            claim.Known.Where(each => each.ClusterId == source.ClusterId).Union(unclaimed.Select(static each => each.Timeline));
        foreach (IGrouping<int, TimelineName> own in timelines.GroupBy(static each => each.Number))
        {
            var reader = new TimelineReader(store, own.Key);
            try
            {
                if (await Fences.ReadAsync(reader, own, keys, cancellationToken) is { } fence)
                    gate.Close(fence);
            }
            catch (Exception invalid) when (invalid is KeyException or ArchiveException { Error: not ArchiveError.Unavailable })
            {
                ignored = new Problem(
                    $"a fence is ignored: {invalid.Message}",
                    "if a restored cluster has replaced this one, stop all members of this one; otherwise delete "
                    + $"{store.Url.TrimEnd('/')}/{reader.Names.Fence}, and check who may write to the archive");
            }
        }
        _ignored = ignored;
        gate.EndFirstLook();
    }
}
