using Etcd.Archive;
using Etcd.Archive.Forks;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Recover;
using Etcd.Store.AtRest;

namespace Etcd.Restoring.Job;

/// <summary>How a survivor's log relates to its cluster's archive. Making the comparison reads only headers, and needs no key.</summary>
/// <param name="Own">The timeline of the survivor's cluster; null if the archive has none.</param>
/// <param name="Plan">The replay of the archive's newest moment; null unless the archive has entries that the survivor lacks.</param>
/// <param name="HighestRevision">The highest revision of any timeline, which clients may have seen.</param>
/// <param name="IsForeign">The archive is another cluster's, so the recovered cluster must not write to it.</param>
internal sealed record ArchiveComparison(Timeline? Own, RecoveryPlan? Plan, long HighestRevision, bool IsForeign)
{
    public const string WithoutArchive = "To go on with the survivor's data alone, and lose any later writes, add --ignore-archive";

    /// <summary>All timelines of the archive, oldest first; empty if none is the survivor's.</summary>
    public IReadOnlyList<Timeline> Timelines { get; private init; } = [];

    /// <returns>Null if the source names no archive, or ignores it.</returns>
    /// <exception cref="OfflineException">The archive may have later writes, and they cannot be taken without the operator.</exception>
    public static async Task<ArchiveComparison?> MakeAsync(SurvivorSource source, IFileSystem files, CancellationToken cancellationToken)
    {
        if (source is not { Archive: { } store, IgnoresArchive: false })
            return null;
        try
        {
            return await CompareAsync(source, store, ClaimOf(source.Directory, files), cancellationToken);
        }
        catch (ArchiveException failure)
        {
            throw Unreadable(failure);
        }
    }

    /// <summary>Finds the timelines to fence in an archive whose data is ignored.</summary>
    /// <exception cref="OfflineException">The archive cannot be read.</exception>
    public static async Task<IReadOnlyList<Timeline>> FindTimelinesAsync(
        SurvivorSource source, IFileSystem files, CancellationToken cancellationToken)
    {
        try
        {
            IReadOnlyList<Timeline> all = await Timeline.ReadAllAsync(source.Archive!, cancellationToken);
            return FindOwn(source, source.Archive!, all, ClaimOf(source.Directory, files)) is { } own
                ? [.. all.Where(each => each.Name.Number <= own.Name.Number)]
                : [];
        }
        catch (Exception failure) when (failure is ArchiveException or OfflineException)
        {
            throw new OfflineException(
                $"cannot fence the old cluster: {failure.Message}",
                "make the archive available. Or add --no-fence, and keep the old members down yourself", failure);
        }
    }

    public static Claim? ClaimOf(SurvivorDirectory directory, IFileSystem files) =>
        Claim.Read(files, Path.Combine(directory.DataDirectory, MemberLayout.Member));

    /// <summary>Explains a failure of the archive, or of its key, to the operator of a recovery.</summary>
    public static OfflineException Unreadable(Exception failure) => Stop(
        $"the archive may have later writes than the survivor, and cannot be read: {failure.Message}",
        failure switch
        {
            KeyException key => key.Fix,
            ArchiveException { Error: ArchiveError.Unavailable } outage => outage.FixForReader,
            _ => "`etcdutl archive list URL` shows what it can still restore; if that is later, use `etcdutl restore URL --rev N`",
        });

    private static OfflineException Stop(string cause, string fix) => new($"nothing was changed: {cause}", $"{fix}. {WithoutArchive}");

    private static async Task<ArchiveComparison> CompareAsync(
        SurvivorSource source, IObjectStore store, Claim? claim, CancellationToken cancellationToken)
    {
        IReadOnlyList<Timeline> all = await Timeline.ReadAllAsync(store, cancellationToken);
        Timeline? own = FindOwn(source, store, all, claim);
        if (source.Timeline is null)
            await RequireNoFenceAsync(source.Directory, store, own, cancellationToken);
        if (own is null)
        {
            // A restored cluster may be lost before it has begun its timeline.
            return new ArchiveComparison(Own: null, Plan: null, 0, IsForeign: all.Count > 0 && claim is not { Timeline: null });
        }
        int number = own.Name.Number;
        string restore = ShellLine.Of($"etcdutl restore {store.Url} --timeline");
        if (source.Timeline is null && all.LastOrDefault(each => each.Name.Number > number && !IsClaimed(each, claim)) is { } later)
        {
            throw Stop(
                $"this cluster has already been restored or recovered: it wrote {Describe(own)}, and the archive has {Describe(later)}",
                $"if that cluster runs, add this machine to it. If it is lost too, take its data: {restore} {later.Name.Number}. "
                + $"If it was only a drill, add --timeline {number}");
        }
        var log = new SurvivorLog(source.Directory);
        bool? isSame = await log.SharesHistoryAsync(own, cancellationToken);
        if (isSame == false)
        {
            throw Stop(
                $"the survivor and the archive's {Describe(own)} have different writes, so one of them is a copy or another cluster",
                $"if the survivor is a copy of a cluster that still exists, add --copy. To take the archive's data: {restore} {number}");
        }
        if (own.End.Damage is { } damage)
            throw damage;
        var comparison = new ArchiveComparison(own, Plan: null, RestorePoint.HighestRevisionOf(all), IsForeign: false) { Timelines = all };
        if (!log.LacksEntriesOf(own))
            return comparison;
        // Clusters that are founded with the same flags have the same id.
        if (isSame is null && source.Timeline is null && !IsClaimed(own, claim))
        {
            throw Stop(
                $"the archive's {Describe(own)} is ahead of the survivor, and only the cluster id shows that they belong together",
                $"to take its writes, add --timeline {number}");
        }
        if (source.Directory.IsEncrypted && own.Head.EncryptedSince is null)
        {
            throw Stop(
                $"the survivor is encrypted, and the archive's later {Describe(own)} is not, so it may be forged",
                $"if you trust it: {restore} {number}");
        }
        return comparison with { Plan = await new RecoveryPlanner(store, all).PlanAsync(new() { Timeline = number }, cancellationToken) };
    }

    private static async Task RequireNoFenceAsync(
        SurvivorDirectory directory, IObjectStore store, Timeline? own, CancellationToken cancellationToken)
    {
        ulong clusterId = directory.Survivor!.ClusterId;
        var roles = new FenceRoles(clusterId);
        IReadOnlyList<Fence> fences = await Fences.FindAsync(store, clusterId, cancellationToken);
        // A recovery of this survivor may have been interrupted after it wrote its fence.
        IEnumerable<Fence> ofOthers = fences.Where(each => !OldClusterFence.IsOf(each, directory.Survivor.MemberId));
        if (ofOthers.LastOrDefault(each => !directory.Content!.Roles.Contains(roles.Lifted(each.Id))) is { } fence)
        {
            throw Stop(
                $"this cluster is fenced in timeline {fence.Timeline.Number}: a restore or recovery has replaced it, "
                + "and a recovered cluster would take writes again",
                "if the restored cluster runs, add this machine to it. To recover this data as a separate cluster, add --copy"
                + (own is null ? "" : $". If the fence is a mistake, stop the restored cluster and add --timeline {own.Name.Number}"));
        }
    }

    private static Timeline? FindOwn(SurvivorSource source, IObjectStore store, IReadOnlyList<Timeline> all, Claim? claim)
    {
        ulong clusterId = source.Directory.Survivor!.ClusterId;
        Timeline[] ofCluster = [.. all.Where(each => each.Name.ClusterId == clusterId)];
        if (source.Timeline is { } named)
        {
            return ofCluster.FirstOrDefault(each => each.Name.Number == named) ?? throw Stop(
                $"{store.Url} has no timeline {named} of the survivor's cluster {clusterId:x}",
                ShellLine.Of($"see its timelines: etcdutl archive list {store.Url}"));
        }
        // --force-new-cluster keeps the cluster id, and leaves the timelines up to the former one.
        Timeline? own = ofCluster.Where(each => IsClaimed(each, claim)).MaxBy(static each => each.Head.LastIndex)
            ?? ofCluster.Reverse().TakeWhile(each => each.Name != claim?.Former).FirstOrDefault();
        // An empty hash marks a timeline that may never have been created.
        return own is null && claim is { Timeline: { } missing, UrlHash: not "" }
            ? throw Stop(
                $"the survivor's cluster has archived timeline {missing.Number}, and {store.Url} "
                    + (all.Count == 0 ? "is empty" : "holds the archive of another cluster"),
                "mount the archive's share, or give the right --archive-url")
            : own;
    }

    private static bool IsClaimed(Timeline timeline, Claim? claim) => claim?.Timeline is { } claimed
        && (timeline.Name == claimed || timeline.Head.Lost == claimed || claim.Earlier?.Contains(timeline.Name) == true);

    private static string Describe(Timeline timeline) => $"timeline {timeline.Name.Number} (cluster {timeline.Name.ClusterId:x}, "
        + $"up to revision {timeline.Head.Mark.Revision} at {TypedTime.Print(timeline.Head.Mark.Time, TimeZoneInfo.Utc)})";
}
