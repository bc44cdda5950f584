using Etcd.Archive.Recovery;
using Etcd.Cli;
using Etcd.Restoring;
using Etcd.Restoring.Job;

namespace Etcd.App.Commands;

/// <summary>What <c>etcd init</c> was told about a backup.</summary>
/// <param name="Source">An archive's URL, or a snapshot file.</param>
/// <param name="CaFolder">A copy of the CAs; empty for none.</param>
internal sealed record BackupFlags(string Source, RecoveryTarget Moment, long Bump, string CaFolder)
{
    public bool IsCopy { get; private init; }

    public bool MakesCas { get; private init; }

    public bool IsForced { get; private init; }

    public bool Fences { get; private init; }

    public bool IsArchive => RestoreSource.IsArchive(Source);

    public static Flag[] All() =>
    [
        Flag.Text("from", "", "bring back the cluster of this archive URL or snapshot file"),
        Flag.Bool("copy", value: false, "with --from: make a cluster for a drill, with its own CAs, which never writes to that archive"),
        Flag.Bool("fence", value: false, "with --from an archive: the old cluster stops taking writes when it sees the archive again"),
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
        if (flags.IsOn("fence") && flags.IsOn("copy"))
            throw new UsageException("--fence cannot be used with --copy: a drill must not stop its original");
        if (flags.IsOn("fence") && !RestoreSource.IsArchive(source))
            throw new UsageException("--fence needs an archive's URL in --from, because the old cluster looks for the fence there");
        bool makesCas = flags.IsOn("copy") || flags.IsOn("new-cas");
        if (makesCas && flags.IsChanged("ca-from"))
            throw new UsageException("--ca-from cannot be used with --copy or --new-cas, which make new CAs");
        return new BackupFlags(source, MomentFlags.Read(run), RestoreFlags.ReadBump(flags), flags.Text("ca-from"))
        {
            IsCopy = flags.IsOn("copy"),
            MakesCas = makesCas,
            Fences = flags.IsOn("fence"),
            IsForced = flags.IsOn("force"),
        };
    }
}
