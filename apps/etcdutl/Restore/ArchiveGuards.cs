using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Restoring;

namespace Etcdutl.Restore;

/// <summary>What <c>restore</c> makes sure of before it replays an archive.</summary>
internal static class ArchiveGuards
{
    /// <summary>A trial that was restored while this member's cluster was down has begun a timeline, and no overlap shows it.</summary>
    /// <param name="member">The folder of the data that is to be replaced.</param>
    public static void CheckIsOwn(OpenArchive archive, Timeline wanted, string member)
    {
        TimelineName? claimed = Claim.Read(Invocation.Files, member)?.Timeline;
        if (archive.Timelines.FirstOrDefault(each => each.Name == claimed) is { } own && own.Name.Number < wanted.Name.Number
            && wanted.Head.Lost != claimed)
        {
            throw RecoveryPlanner.Fork(
                $"this member has written timeline {own.Name.Number}, and another cluster timeline {wanted.Name.Number}", own, wanted);
        }
    }

    public static void CheckPoint(OpenArchive archive, RestorePoint point, string typed)
    {
        if (archive.Timelines.FirstOrDefault(each => each.Name.Number == point.Timeline) is not { } timeline
            || point.Print(timeline.Name.Id) != typed)
        {
            throw new ArchiveException(
                ArchiveError.Rejected, $"--{RestoreSource.Point} {typed} is not a point of {archive.Store.Url}",
                "copy the whole command from the output of the first member's restore");
        }
    }

    public static void WarnIfWritten(OpenArchive archive, RestorePoint? pinned)
    {
        // The timeline that the other members have begun is written, as it should be.
        Timeline? last = archive.Timelines.LastOrDefault(each => each.Name.Number != pinned?.NextTimeline);
        if (last is not null && TimeProvider.System.GetUtcNow() - last.Head.Mark.Time is var age && age < OpenArchive.LongestPause)
        {
            age = age > TimeSpan.Zero ? age : TimeSpan.Zero; // The writer's clock is ahead.
            archive.Progress.Warn($"timeline {last.Name.Number} was written {age.TotalSeconds:0} s ago. If a member of the old cluster "
                + "still runs, stop it and repeat this: its later writes are not restored, and keep the restored cluster from archiving");
        }
    }
}
