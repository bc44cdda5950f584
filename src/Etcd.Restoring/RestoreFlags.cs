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

    public static Flag[] All() =>
    [
        Flag.Number(Bump, RestorePoint.UsualBump, "Raise the revision by at least this much"),
        Flag.Bool(SkipHashCheck, value: false, "Accept a snapshot file without a checksum, such as a copied database"),
    ];

    public static long ReadBump(FlagSet flags) => MomentFlags.Positive(flags, Bump, long.MaxValue / 4) ?? RestorePoint.UsualBump;

    /// <exception cref="ExitException">A flag does not go with this kind of source.</exception>
    public static void Check(FlagSet flags, string source)
    {
        if (Directory.Exists(source))
        {
            string url = PosixShell.Quote($"file://{Path.GetFullPath(source)}");
            throw CommandRun.BadArguments($"{source} is a directory; if it is an archive, write {url}");
        }
        if (RestoreSource.IsArchive(source))
            Reject([SkipHashCheck], "with an archive");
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
                Archive = store,
            };
}
