using Etcd.Archive;
using Etcd.Archive.Recovery;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Recover;
using Etcd.Restoring.Offline.Restore;

namespace Etcd.Restoring.Job;

/// <summary>Where the data of a restore comes from. The caller opens and disposes of the stores.</summary>
internal abstract record RestoreSource
{
    /// <summary>Tells an archive's URL from the path of a snapshot file.</summary>
    public static bool IsArchive(string source) => source.Contains("://", StringComparison.Ordinal);

    public abstract ISourceReader NewReader(RestoreContext context);
}

/// <summary>A moment of an archive.</summary>
internal sealed record ArchiveMoment(IObjectStore Store, RecoveryTarget Moment) : RestoreSource
{
    /// <summary>The point that the restore of another member has printed. It takes the place of <see cref="Moment"/>.</summary>
    public string? Point { get; init; }

    /// <summary>Accepts plain objects that follow encrypted objects, although they may be forged.</summary>
    public bool AllowsPlain { get; init; }

    public override ISourceReader NewReader(RestoreContext context) => new ArchiveReader(this, context);
}

/// <summary>A snapshot file, or a copy of a database.</summary>
internal sealed record SnapshotSource(string Path) : RestoreSource
{
    /// <summary>The stream to read if the path is <c>-</c>.</summary>
    public Stream? StandardInput { get; init; }

    public bool SkipsHashCheck { get; init; }

    /// <summary>A member's database is restored without the log beside it.</summary>
    public bool IgnoresLog { get; init; }

    /// <summary>The cluster's archive, if it has one. It gets the fence, and is compared with the snapshot.</summary>
    public IObjectStore? Archive { get; init; }

    public override ISourceReader NewReader(RestoreContext context) => new SnapshotReader(this, context);
}

/// <summary>The files of a stopped member. Its whole log is applied, committed or not.</summary>
internal sealed record SurvivorSource(SurvivorDirectory Directory) : RestoreSource
{
    /// <summary>The highest revision that any other survivor may have shown to clients.</summary>
    public long HighestRevision { get; init; }

    /// <summary>The cluster's archive, whose data is used if it is ahead of the member. Null consults no archive.</summary>
    public IObjectStore? Archive { get; init; }

    /// <summary><see cref="Archive"/> only gets the fence, and its data is neither compared nor used.</summary>
    public bool IgnoresArchive { get; init; }

    /// <summary>The number of the cluster's timeline in <see cref="Archive"/>, if the operator has named it.</summary>
    public int? Timeline { get; init; }

    /// <summary>Reads a data directory that is to be restored in place. It first undoes a restore that was interrupted there.</summary>
    /// <param name="walDirectory">Empty if the log is in the data directory.</param>
    /// <exception cref="OfflineException">The data is missing or damaged, or the member runs.</exception>
    public static SurvivorSource InPlace(
        IFileSystem files, string dataDirectory, string walDirectory, Keyring keys, CancellationToken cancellationToken)
    {
        MemberReplacement.UndoInterruption(files, dataDirectory, walDirectory);
        var directory = SurvivorDirectory.Read(files, dataDirectory, walDirectory, keys, cancellationToken);
        return directory.Damage is { } damage
            ? throw new OfflineException($"{dataDirectory} is damaged: {damage}", "use another member's data, or restore a backup")
            : new SurvivorSource(directory);
    }

    public override ISourceReader NewReader(RestoreContext context) => new SurvivorReader(this, context);
}
