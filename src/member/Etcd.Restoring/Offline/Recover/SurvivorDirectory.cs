using Etcd.Bolt;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Remedies;
using Etcd.Protocol.Raft;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

namespace Etcd.Restoring.Offline.Recover;

/// <summary>A stopped member's files, read and checked without changing them.</summary>
public sealed class SurvivorDirectory
{
    private readonly IFileSystem _files;
    private readonly Keyring _keys;

    private SurvivorDirectory(IFileSystem files, string dataDirectory, string walDirectory, Keyring keys)
    {
        (_files, _keys, DataDirectory, WalDirectory) = (new ReadOnlyFiles(files), keys, dataDirectory, walDirectory);
        Folders = FoldersOf(files, dataDirectory, walDirectory);
        Database = Folders.Database;
    }

    public string DataDirectory { get; }

    /// <summary>Empty if the log is in the data directory.</summary>
    public string WalDirectory { get; }

    public MemberFolders Folders { get; }

    /// <summary>The one that its log continues.</summary>
    public string Database { get; private set; }

    /// <summary>Null if its log cannot be read.</summary>
    public Survivor? Survivor { get; private set; }

    /// <summary>Why no cluster can be recovered from it; null if one can.</summary>
    public string? Damage { get; private set; }

    /// <summary>Null if it is damaged.</summary>
    public StoredContent? Content { get; private set; }

    /// <summary>The cluster's members at its committed index; empty if it is damaged.</summary>
    public IReadOnlyList<StoredMember> Members { get; private set; } = [];

    /// <summary>Its log has changes of membership that <see cref="Members"/> does not show.</summary>
    public bool HasUncommittedMembership { get; private set; }

    public bool IsEncrypted { get; private set; }

    /// <exception cref="OfflineException">It is not a member's, or the member runs.</exception>
    /// <exception cref="KeyException">It is encrypted, and the keys do not open it.</exception>
    public static SurvivorDirectory Read(
        IFileSystem files, string dataDirectory, string walDirectory, Keyring keys, CancellationToken cancellationToken)
    {
        var directory = new SurvivorDirectory(files, dataDirectory, walDirectory, keys);
        directory.CheckThatItIsAMember();
        using IFile? locked = Lock(files, directory.Folders.Database);
        try
        {
            StoppedMember log = directory.ReadLog();
            directory.Survivor = Describe(log, log.Start.Index);
            directory.ReadDatabase(log, cancellationToken);
        }
        catch (Exception damage) when (damage is CorruptException or WalException or BoltException)
        {
            directory.Damage = damage.Message;
        }
        if (directory.Survivor is { } survivor && files.FileExists(directory.InMember(MemberLayout.LostEntries)))
            directory.Survivor = survivor with { HasLostEntries = true };
        return directory;
    }

    /// <summary>Whether a server has the database of that data directory open.</summary>
    public static bool IsRunning(IFileSystem files, string dataDirectory)
    {
        string database = MemberFolders.Of(dataDirectory).Database;
        using IFile? file = files.FileExists(database) ? files.OpenFile(database, FileOpenMode.Read) : null;
        return file?.TryLock(FileLockKind.FlockShared) == false;
    }

    /// <summary>Keeps a server from starting on a database, until it is disposed.</summary>
    /// <returns>Null if there is no such file.</returns>
    /// <exception cref="OfflineException">A server has it open.</exception>
    public static IFile? Lock(IFileSystem files, string database)
    {
        if (!files.FileExists(database))
            return null;
        IFile file = files.OpenFile(database, FileOpenMode.Read);
        if (file.TryLock(FileLockKind.FlockShared))
            return file;
        file.Dispose();
        string holder = files.FindLockHolder(database) is { } id ? $"process {id}" : "another process";
        throw new OfflineException(
            $"the member is running: {holder} has {database} open",
            $"stop all surviving members first ({Deployment.Current.Render(MachineAction.StopAll).Text})");
    }

    /// <summary>Reads the entries again: a survey does not keep them, and the member may have run since.</summary>
    /// <exception cref="OfflineException">They are not those that were compared.</exception>
    public StoppedMember ReadLogAgain()
    {
        StoppedMember log = ReadLog();
        Survivor now = Describe(log, log.Start.Index);
        return Survivor is { } before
            && (now.ClusterId, now.Term, now.LastTerm, now.LastIndex) == (before.ClusterId, before.Term, before.LastTerm, before.LastIndex)
            ? log
            : throw new OfflineException($"{DataDirectory} has changed since it was compared", "keep the member stopped, and repeat this");
    }

    /// <summary>A replacement that was cut off in its last step has left the log in the data directory.</summary>
    private static MemberFolders FoldersOf(IFileSystem files, string dataDirectory, string walDirectory)
    {
        MemberFolders given = MemberFolders.Of(dataDirectory, walDirectory), usual = MemberFolders.Of(dataDirectory);
        return !WriteAheadLog.Exists(files, given.Wal) && WriteAheadLog.Exists(files, usual.Wal) ? usual : given;
    }

    private static Survivor Describe(StoppedMember log, ulong appliedIndex)
    {
        var ids = MemberMetadata.Read(log.Log.Metadata.Span);
        ulong last = log.Start.Index + (ulong)log.Entries.Count;
        // The stored index lags: it reaches the disk only with the next entry.
        ulong committed = Math.Min(last, Math.Max(log.Log.HardState.Commit, appliedIndex));
        IEnumerable<TermRun> entries =
            log.Entries.Select(static entry => new TermRun(entry.Term, entry.Index)).Prepend(new TermRun(log.Start.Term, log.Start.Index));
        return new Survivor
        {
            ClusterId = ids.ClusterId,
            MemberId = ids.NodeId,
            Name = "",
            Term = log.Log.HardState.Term,
            CommittedIndex = committed,
            Tail = [.. entries.Where(each => each.LastIndex >= committed).GroupBy(static each => each.Term, static (_, run) => run.Last())],
            Revision = 0,
            UnappliedEntries = last - appliedIndex,
        };
    }

    private string InMember(string name) => Path.Combine(DataDirectory, MemberLayout.Member, name);

    private void CheckThatItIsAMember()
    {
        if (_files.FileExists(Folders.Database) || WriteAheadLog.Exists(_files, Folders.Wal))
            return;
        bool isTooDeep = _files.DirectoryExists(Path.Combine(DataDirectory, "snap"));
        throw new OfflineException(
            $"{DataDirectory} {(Path.Exists(DataDirectory) ? "holds no data of a member" : "does not exist")}",
            isTooDeep ? "give the directory that contains `member`" : "give the --data-dir of a surviving member, or a copy of it");
    }

    private StoppedMember ReadLog()
    {
        if (!WriteAheadLog.Exists(_files, Folders.Wal))
        {
            throw new OfflineException(
                $"{Folders.Wal} holds no write-ahead log",
                ShellLine.Of($"if the member has a --wal-dir, give it, too (DATA-DIR:WAL-DIR). "
                + $"If the log is lost, leave this survivor out, "
                + $"or use its database alone: etcdutl restore {Folders.Database:path} --skip-hash-check"));
        }
        return StoppedMember.Read(_files, Folders, _keys);
    }

    private void ReadDatabase(StoppedMember log, CancellationToken cancellationToken)
    {
        // Without its .snap file a member would come back without its v2 keys.
        if (log.Snapshot is null && _files.DirectoryExists(Folders.Snap)
            && _files.List(Folders.Snap).FirstOrDefault(name => SnapshotDirectory.IndexOf(name) == log.Start.Index) is { } snapshot)
        {
            throw new CorruptException(Path.Combine(Folders.Snap, snapshot), -1, "the snapshot file cannot be read");
        }
        if (log is { Snapshot: null, Start.Index: > 0 } && InMember(MemberLayout.HasV2Keys) is var mark && _files.FileExists(mark))
            throw new CorruptException(Folders.Snap, -1, $"the .snap files with the v2 keys are lost; to give them up, delete {mark}");
        if (_files.FileExists(InMember(MemberLayout.NeedsRepair)))
            throw new CorruptException(Database, -1, "the member has found its database damaged, and has not repaired it yet");
        Database = log.FindDatabase(_files, Folders);
        StoredPosition applied = StoredPosition.Read(_files, Database);
        CheckBelonging(log, applied);
        if (MemberChecksums.FindMismatch(_files, Database, InMember(MemberLayout.Checksums), cancellationToken) is { } mismatch)
            throw mismatch;
        var options = new BoltOptions { ReadOnly = true, InitialMapBytes = 0 };
        using BoltDatabase database = BoltDatabase.Open(_files, Database, options, cancellationToken);
        if (database.Check(cancellationToken) is [var fault, ..])
            throw new CorruptException(Database, -1, $"{fault}");
        using BoltReadTransaction transaction = database.BeginRead();
        DatabaseFormat format = DatabaseFormat.Read(transaction, _keys, Database);
        IsEncrypted = format.Key is not null;
        _ = DatabaseSummary.Read(transaction, format); // Decodes every record.
        StoredContent content = StoredContent.Read(transaction, format);

        Survivor survivor = Describe(log, applied.Index);
        IEnumerable<Entry> committed = log.Entries.TakeWhile(entry => entry.Index <= survivor.CommittedIndex);
        Members = LoggedMembers.Read(log.Start.Index, log.Snapshot?.Data ?? default, committed, content.Members, applied.Index);
        HasUncommittedMembership = log.Entries.Any(entry => entry.Index > survivor.CommittedIndex && entry.Type != EntryType.Normal);
        string name = Members.FirstOrDefault(member => member.Id == survivor.MemberId)?.Name ?? "";
        (Survivor, Content) = (survivor with { Name = name, Revision = content.Revision }, content);
    }

    private void CheckBelonging(StoppedMember log, StoredPosition applied)
    {
        ulong last = log.Start.Index + (ulong)log.Entries.Count;
        string? problem = !_files.FileExists(Database) ? "the database is missing"
            : applied.Index < log.Start.Index ? $"the database ends at index {applied.Index}, and the log begins after {log.Start.Index}"
            : applied.Index > last ? $"the log ends at index {last}, and the database has the effects of index {applied.Index}"
            : log.Entries.Any(entry => entry.Index == applied.Index && entry.Term < applied.Term) ? "the log is another member's"
            : null;
        if (problem is not null)
            throw new CorruptException(Database, -1, problem);
    }
}
