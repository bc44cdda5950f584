using Etcd.Archive;
using Etcd.Archive.Recovery;
using Etcd.Cli;
using Etcd.Foundation;
using Etcd.Restoring.Job;

namespace Etcd.Restoring;

/// <summary>The flags with which commands describe the source of a <see cref="RestoreJob"/>.</summary>
internal static class RestoreFlags
{
    public const string Point = "point", Bump = "bump-revision", SkipHashCheck = "skip-hash-check", ReviveClients = "revive-clients";
    public const string Copy = "copy", Fence = "fence", NoFence = "no-fence";
    public const string DiscardLater = "discard-later-writes", IgnoreLog = "ignore-log";

    public static Flag[] All() =>
    [
        Flag.Number(Bump, RestorePoint.UsualBump, "Raise the revision by at least this much"),
        Flag.Bool(SkipHashCheck, value: false, "Accept a snapshot file without a checksum, such as a copied database"),
        IgnoreLogFlag(),
        Flag.Bool(DiscardLater, value: false, "Go on although the old data, or the archive beside a snapshot, has later writes"),
        .. FenceFlags(),
    ];

    public static Flag IgnoreLogFlag() =>
        Flag.Bool(IgnoreLog, value: false, "Restore a member's database without the log beside it, and lose its last writes");

    public static Flag[] FenceFlags() =>
    [
        Flag.Bool(Fence, value: false, "Fail if the old cluster has no archive, and so cannot be fenced"),
        Flag.Bool(NoFence, value: false, "Do not fence the old cluster, which then takes writes beside the new one if it returns"),
    ];

    /// <exception cref="ExitException">The flags contradict each other.</exception>
    public static Fencing ReadFencing(FlagSet flags)
    {
        if (flags.IsOn(Fence) && flags.IsOn(Copy))
            throw CommandRun.BadArguments("--fence cannot be used with --copy: a copy must not stop its original");
        if (flags.IsOn(Fence) && flags.IsOn(NoFence))
            throw CommandRun.BadArguments("--fence cannot be used with --no-fence");
        return flags.IsOn(Fence) ? Fencing.Required
            : flags.IsOn(NoFence) || flags.IsOn(Copy) || flags.IsChanged(Fence) ? Fencing.None
            : Fencing.IfArchived;
    }

    public static long ReadBump(FlagSet flags) => MomentFlags.Positive(flags, Bump, long.MaxValue / 4) ?? RestorePoint.UsualBump;

    /// <exception cref="ExitException">A flag does not go with this kind of source.</exception>
    public static void Check(FlagSet flags, string source)
    {
        if (Directory.Exists(source))
        {
            string url = ShellLine.Of($"{"file://" + Path.GetFullPath(source)}");
            throw CommandRun.BadArguments($"{source} is a directory; if it is an archive, write {url}");
        }
        if (RestoreSource.IsArchive(source))
            Reject([SkipHashCheck, IgnoreLog], "with an archive");
        else
            Reject([.. MomentFlags.Names, Point], "with a snapshot file, which has only one moment");
        if (IsGiven(Point))
            Reject([.. MomentFlags.Names, Bump, ReviveClients], "with --point, which includes it");

        bool IsGiven(string name) => flags.Find(name) is { IsChanged: true };

        void Reject(IEnumerable<string> names, string reason)
        {
            if (names.FirstOrDefault(IsGiven) is { } name)
                throw CommandRun.BadArguments($"--{name} cannot be used {reason}");
        }
    }

    /// <summary>Opens the archive that the source names, or for a snapshot the member's own archive.</summary>
    /// <returns>Null if there is neither.</returns>
    public static IObjectStore? OpenStore(CommandRun run, string source, string? ownArchive)
    {
        if ((RestoreSource.IsArchive(source) ? source : ownArchive) is not { Length: > 0 } url)
            return null;
        LocalMember.UseVariables(LocalMember.FindWriterOf(url, run.Terminal)?.Variables, run.Terminal);
        return CommandStores.Open(url, run.Terminal);
    }

    /// <param name="store">The result of <see cref="OpenStore"/>.</param>
    public static RestoreSource ReadSource(CommandRun run, string source, RecoveryTarget moment, IObjectStore? store) =>
        RestoreSource.IsArchive(source)
            ? new ArchiveMoment(store!, moment)
            {
                Point = run.Flags.Find(Point) is { IsChanged: true } ? run.Flags.Text(Point) : null,
                AllowsPlain = run.Flags.IsOn(OpenArchive.AllowPlain),
            }
            : new SnapshotSource(source)
            {
                StandardInput = run.Terminal.In,
                SkipsHashCheck = run.Flags.IsOn(SkipHashCheck),
                IgnoresLog = run.Flags.IsOn(IgnoreLog),
                Archive = store,
            };
}
