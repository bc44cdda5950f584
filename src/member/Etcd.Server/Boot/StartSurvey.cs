using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Raft;
using Etcd.Server.Repairing;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

namespace Etcd.Server.Boot;

/// <summary>What a member's directories hold, read once for the decision and for the step that follows it.</summary>
internal sealed class StartSurvey(IFileSystem files, MemberOptions options, SnapshotDirectory snapshots, Logger log) : IDisposable
{
    private readonly MappedContent _document = new();
    private IReadOnlyList<WalSnapshot> _valid = [];
    private OwnLog? _own;

    public LogState Log { get; private set; }

    /// <summary>Of the database. Read only if there is no log, or the log continues a snapshot.</summary>
    public ulong AppliedIndex { get; private set; }

    /// <summary>The newest readable .snap file that the log vouches for; valid until this is disposed.</summary>
    public Snapshot? Snapshot { get; private set; }

    /// <summary>Where the replay of the log begins.</summary>
    public SnapshotMetadata Start => LogStart.Of(Snapshot, _valid);

    public bool LacksSnapshot => LogStart.LacksNewest(Snapshot, _valid);

    public FoundDamage? Damage { get; private set; }

    /// <summary>Reads the whole log, so only a repair asks for it.</summary>
    public OwnLog Own => _own ??=
        OwnLog.Read(files, options, LogStart.Of(LacksSnapshot ? null : Snapshot, _valid), Snapshot?.Data ?? default);

    public static string UsualLogDirectory(MemberOptions options) => Path.Combine(options.MemberDirectory, MemberLayout.Wal);

    /// <summary>For a member whose log directory has no log.</summary>
    public static bool HasRemains(IFileSystem files, MemberOptions options)
    {
        try
        {
            return WriteAheadLog.Exists(files, UsualLogDirectory(options)) || StoredPosition.Read(files, options.DatabasePath).Index > 0;
        }
        catch (Exception unreadable) when (unreadable is CorruptException or IOException or UnauthorizedAccessException)
        {
            return true;
        }
    }

    /// <exception cref="CorruptException">The log is damaged, or a database that has none.</exception>
    public void Read()
    {
        if (!WriteAheadLog.Exists(files, options.LogDirectory))
        {
            Log = WriteAheadLog.Exists(files, UsualLogDirectory(options)) ? LogState.Elsewhere : LogState.Missing;
            AppliedIndex = StoredPosition.Read(files, options.DatabasePath).Index;
            return;
        }
        var marks = new DamageMarks(files, options);
        Log = marks.HasLostEntries ? LogState.Short : LogState.Present;
        _valid = WalReader.NewestSnapshots(files, options.LogDirectory, (damage, firstSound) => log.Warn(
            "an old WAL segment is damaged or missing; this start does not need it", LogField.Error(damage),
            ("fix", $"check the disk, and delete the *.wal files before {firstSound}")));
        try
        {
            Snapshot = LoadSnapshot();
            AppliedIndex = Start.Index > 0 ? StoredPosition.Read(files, options.DatabasePath).Index : 0;
            Damage = FindDamage(marks);
        }
        catch (CorruptException damage)
        {
            Damage = FoundDamage.Of(damage, options);
        }
    }

    public void Dispose() => ((IDisposable)_document).Dispose();

    private FoundDamage? FindDamage(DamageMarks marks)
    {
        // A database that the leader sent may have been received but not yet put in place.
        string received = snapshots.DatabasePath(Start.Index);
        if (AppliedIndex < Start.Index && !files.FileExists(received))
        {
            string aside = options.DatabasePath + RealFileSystem.ReplacedSuffix;
            return FoundDamage.OfMissingDatabase(Start.Index, files.FileExists(options.DatabasePath)
                ? $"{options.DatabasePath} is older than the snapshot at index {Start.Index} and {received} is missing"
                : files.FileExists(aside) ? $"a kill on Windows has left {options.DatabasePath} under the name {aside}"
                : $"{options.DatabasePath} is missing");
        }
        if (LacksSnapshot && Snapshot is null && marks.HasV2Keys)
            return FoundDamage.OfLostV2Keys(options, marks);
        // Without the file, this member may need entries that it never had.
        return LacksSnapshot ? new FoundDamage(DamageKind.Suspected, $"the .snap file of index {_valid[^1].Index} is lost or damaged")
            : marks.NeedsRepair ? new FoundDamage(DamageKind.Suspected, "damage was found before this start")
            : null;
    }

    private Snapshot? LoadSnapshot()
    {
        DataDirectory.Create(files, options);
        foreach (string path in snapshots.RemoveLeftovers().Where(static path => Path.GetFileName(path) != MemberLayout.Reserve))
            log.Warn("removed an unfinished file that an interrupted write left behind", ("path", path));
        SnapshotLoad load = snapshots.LoadNewest(_valid, _document);
        foreach (BrokenSnapshot broken in load.Broken)
        {
            log.Warn("failed to read a snap file", ("path", broken.Path), ("error", broken.Error));
            if (broken.BrokenPath is not null)
                log.Warn("renamed to a broken snap file", ("path", broken.Path), ("broken-path", broken.BrokenPath));
        }
        foreach (string name in load.UnexpectedFiles)
            log.Warn("found unexpected non-snap file; skipping", ("path", name));
        if (load.Snapshot is null)
            log.Info("No snapshot found. Recovering WAL from scratch!");
        else
            log.Info("recovered v2 store from snapshot", ("snapshot-index", load.Snapshot.Metadata.Index));
        return load.Snapshot;
    }
}
