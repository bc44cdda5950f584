using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Cli;
using Etcd.Foundation.Files;
using Etcd.Offline;
using Etcd.Offline.Restore;
using Etcd.Store.AtRest;
using Etcd.Store.Membership;
using Etcd.Store.V2;

namespace Etcd.Restoring;

/// <summary>A backup whose database has been put into the draft of a member.</summary>
/// <param name="Moment">For people.</param>
/// <param name="Revision">The raised one.</param>
/// <param name="Token">Equal for members that restored the same state, and only for those.</param>
/// <param name="Pin">The flags with which another member gets the same.</param>
internal sealed record RestoreSource(StoredContent Content, V2Store V2, string Moment, long Revision, string Token, string Pin)
{
    public const string Point = "point", Bump = "bump-revision", SkipHashCheck = "skip-hash-check";

    /// <summary>An idle cluster writes every 10 s.</summary>
    private static readonly TimeSpan s_stillWritten = TimeSpan.FromSeconds(15);

    public Claim Claim { get; private init; } = Claim.Restored;

    public static bool IsArchive(string source) => source.Contains("://", StringComparison.Ordinal);

    public static RestoreSource FromSnapshot(CommandRun run, MemberRestore restore, long bump)
    {
        string path = run.Arguments[0];
        using var progress = new ProgressLine(run.Terminal, TimeProvider.System);
        progress.Show(static () => "copying the snapshot");
        using SnapshotFile snapshot = SnapshotFile.Open(RealFileSystem.Instance, path, run.Terminal.In);
        string hash = Convert.ToHexStringLower(restore.Copy(snapshot, path, run.Flags.IsOn(SkipHashCheck)));
        StoredContent content = restore.ReadContent(path);
        long revision = RestorePoint.Raise(content.Revision, bump);
        string pin = (run.Flags.IsChanged(Bump) ? $" --{Bump} {bump}" : "") + (run.Flags.IsOn(SkipHashCheck) ? $" --{SkipHashCheck}" : "");
        return new RestoreSource(
            content, new V2Store(), $"revision {content.Revision} of snapshot {hash[..12]}", revision, $"restore {hash} {revision}", pin);
    }

    public static async Task<RestoreSource> FromArchiveAsync(
        CommandRun run, RecoveryTarget moment, RestorePoint? pinned, MemberRestore restore, string database, long bump)
    {
        using OpenArchive archive = await OpenArchive.OpenAsync(run, run.Arguments[0]);
        archive.Keys = restore.Keys;
        if (pinned is not null)
            CheckPoint(archive, pinned, run.Flags.Text(Point));
        WarnIfWritten(archive, pinned);
        RecoveryPlan plan =
            await archive.PlanAsync(pinned is null ? moment : new RecoveryTarget { Timeline = pinned.Timeline, Index = pinned.Index });
        TimelineName name = plan.Timeline.Name;
        ReplayedState state = await archive.ReplayAsync(plan, database);
        (ulong index, long revision) = (state.Index, state.Kv.CurrentRevision);
        state.Dispose();
        RestorePoint point = pinned ?? RestorePoint.After(archive.Timelines, name.Number, index, bump);
        // Up to etcd 3.5 the v2 store has the true members and version, and the database may not.
        ClusterView cluster = state.Cluster.Current;
        StoredContent content =
            restore.ReadContent() with { Members = cluster.Members, Removed = cluster.Removed, Version = cluster.Version };
        string pin = $" --{Point} {point.Print(name.Id)}" + (archive.AllowsPlain ? $" --{OpenArchive.AllowPlain}" : "");
        return new RestoreSource(content, state.V2, archive.Describe(plan, revision), point.Revision, point.Token(name.Id), pin)
        {
            Claim = Claim.RestoredFrom(archive.Store.Url, name, archive.Timelines[^1].End.Head),
        };
    }

    private static void CheckPoint(OpenArchive archive, RestorePoint point, string typed)
    {
        if (archive.Timelines.FirstOrDefault(each => each.Name.Number == point.Timeline) is not { } timeline
            || point.Print(timeline.Name.Id) != typed)
        {
            throw new ArchiveException(
                ArchiveError.Rejected, $"--{Point} {typed} is not a point of {archive.Store.Url}",
                "copy the whole command from the output of the first member's restore");
        }
    }

    private static void WarnIfWritten(OpenArchive archive, RestorePoint? pinned)
    {
        // The timeline that the other members have begun is written, as it should be.
        Timeline? last = archive.Timelines.LastOrDefault(each => each.Name.Number != pinned?.NextTimeline);
        if (last is not null && TimeProvider.System.GetUtcNow() - last.Head.Mark.Time is var age && age < s_stillWritten)
        {
            age = age > TimeSpan.Zero ? age : TimeSpan.Zero; // The writer's clock is ahead.
            archive.Progress.Warn($"timeline {last.Name.Number} was written {age.TotalSeconds:0} s ago. If a member of the old cluster "
                + "still runs, stop it and repeat this: its later writes are not restored, and keep the restored cluster from archiving");
        }
    }
}
