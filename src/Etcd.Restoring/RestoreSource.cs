using Etcd.Archive.Format;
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

    public Claim Claim { get; private init; } = Claim.Restored;

    public static bool IsArchive(string source) => source.Contains("://", StringComparison.Ordinal);

    public static Flag[] Flags() =>
    [
        Flag.Number(Bump, RestorePoint.UsualBump, "Raise the revision by at least this much"),
        Flag.Bool(SkipHashCheck, value: false, "Accept a snapshot file without a checksum, such as a copied database"),
    ];

    public static long ReadBump(FlagSet flags) => MomentFlags.Positive(flags, Bump, long.MaxValue / 4) ?? RestorePoint.UsualBump;

    /// <exception cref="ExitException">A flag does not go with this kind of source.</exception>
    public static void CheckFlags(FlagSet flags, string source)
    {
        if (Directory.Exists(source))
            throw CommandRun.BadArguments($"{source} is a directory; if it is an archive, write file://{Path.GetFullPath(source)}");
        if (IsArchive(source))
            Reject([SkipHashCheck], "with an archive");
        else
            Reject([.. MomentFlags.Names, Point], "with a snapshot file, which has only one moment");
        if (IsGiven(Point))
            Reject([.. MomentFlags.Names, Bump], "with --point, which includes it");

        bool IsGiven(string name) => flags.Find(name) is { IsChanged: true };

        void Reject(IEnumerable<string> names, string reason)
        {
            if (names.FirstOrDefault(IsGiven) is { } name)
                throw CommandRun.BadArguments($"--{name} cannot be used {reason}");
        }
    }

    public static RestoreSource FromSnapshot(CommandRun run, string path, MemberRestore restore, long bump)
    {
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

    /// <param name="state">Is disposed of.</param>
    public static RestoreSource FromReplay(
        OpenArchive archive, RecoveryPlan plan, ReplayedState state, MemberRestore restore, RestorePoint? pinned, long bump)
    {
        TimelineName name = plan.Timeline.Name;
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
}
