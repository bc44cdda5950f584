using Etcd.Archive.Recovery;
using Etcd.Cli;
using Etcd.Restoring;
using Etcd.Restoring.Job;

namespace Etcd.App.Commands.Init;

/// <summary>What <c>etcd init</c> was told about a backup.</summary>
/// <param name="Source">An archive's URL, or a snapshot file.</param>
/// <param name="CaFolder">A copy of the CAs; empty for none.</param>
internal sealed record BackupFlags(string Source, RecoveryTarget Moment, long Bump, string CaFolder)
{
    public bool IsCopy { get; private init; }

    public bool MakesCas { get; private init; }

    public bool IsForced { get; private init; }

    public Fencing Fencing { get; private init; }

    public bool DiscardsLaterWrites { get; private init; }

    public bool IsArchive => RestoreSource.IsArchive(Source);

    public static Flag[] All() =>
    [
        Flag.Text("from", "", "bring back the cluster of this archive URL or snapshot file"),
        Flag.Bool("copy", value: false, "with --from: make a cluster for a drill, with its own CAs, which never writes to that archive"),
        Flag.Text("ca-from", "", "with --from: a copy of a member's ca folder, for a backup that lacks the CAs"),
        Flag.Bool("new-cas", value: false, "with --from: make new CAs, so that every client needs new files"),
        Flag.Bool("force", value: false, "with --from: go on although an old member's address responds, or another restore has begun"),
        .. MomentFlags.All(),
        OpenArchive.PlainFlag(),
        .. RestoreFlags.All(),
    ];

    /// <returns>Null without <c>--from</c>.</returns>
    /// <exception cref="UsageException">They contradict each other.</exception>
    public static BackupFlags? Read(CommandRun run)
    {
        FlagSet flags = run.Flags;
        run.RejectEmpty("from", "ca-from");
        string source = flags.Text("from");
        if (source.Length == 0)
        {
            return All().FirstOrDefault(flag => flags.IsChanged(flag.Name)) is { } idle
                ? throw new UsageException($"--{idle.Name} needs --from")
                : null;
        }
        RestoreFlags.Check(flags, source);
        bool makesCas = flags.IsOn("copy") || flags.IsOn("new-cas");
        if (makesCas && flags.IsChanged("ca-from"))
            throw new UsageException("--ca-from cannot be used with --copy or --new-cas, which make new CAs");
        return new BackupFlags(source, MomentFlags.Read(run), RestoreFlags.ReadBump(flags), flags.Text("ca-from"))
        {
            IsCopy = flags.IsOn("copy"),
            MakesCas = makesCas,
            Fencing = RestoreFlags.ReadFencing(flags),
            DiscardsLaterWrites = flags.IsOn(RestoreFlags.DiscardLater),
            IsForced = flags.IsOn("force"),
        };
    }
}
