using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.Store.Backend;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

namespace Etcd.Restoring.Offline;

/// <summary>What the log of a member holds after its newest snapshot.</summary>
/// <param name="Snapshot">Null if there is none: then the log is read from its newest snapshot record on, or from its beginning.</param>
/// <param name="Start">What the entries follow.</param>
public sealed record StoppedMember(Snapshot? Snapshot, WalSnapshot Start, WalContents Log)
{
    /// <summary>Committed or not.</summary>
    public IReadOnlyList<Entry> Entries => Log.Entries;

    /// <exception cref="WalException">There is no log, or files of it are missing.</exception>
    /// <exception cref="Foundation.CorruptException">A record is damaged.</exception>
    public static StoppedMember Read(IFileSystem files, MemberFolders folders, Keyring keys)
    {
        IReadOnlyList<WalSnapshot> valid = WalReader.NewestSnapshots(files, folders.Wal);
        Snapshot? snapshot = new SnapshotDirectory(files, folders.Snap) { Keys = keys }.LoadNewest(valid).Snapshot;
        WalSnapshot start = snapshot is not null
            ? new WalSnapshot(snapshot.Metadata.Index, snapshot.Metadata.Term, snapshot.Metadata.ConfState)
            // Compat: etcd 3.7 needs no .snap file, and those before 3.5 wrote records without the members.
            : valid.LastOrDefault() is { ConfState: not null } newest ? newest : default;
        return new StoppedMember(snapshot, start, WalReader.Read(files, folders.Wal, start, keys));
    }

    /// <summary>The database that the log continues. One from the leader may be received and not yet in place.</summary>
    public string FindDatabase(IFileSystem files, MemberFolders folders)
    {
        string received = new SnapshotDirectory(files, folders.Snap).DatabasePath(Start.Index);
        return files.FileExists(received) && StoredPosition.Read(files, folders.Database).Index < Start.Index ? received : folders.Database;
    }
}
