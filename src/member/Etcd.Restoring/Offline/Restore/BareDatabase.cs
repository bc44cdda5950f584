using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Restoring.Offline.Recover;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;
using Etcd.Wal;

namespace Etcd.Restoring.Offline.Restore;

/// <summary>A member's database file that is restored as if it were a snapshot.</summary>
public static class BareDatabase
{
    /// <summary>The folders around <c>snap/db</c>, whatever the folder <c>member</c> is called in a copy.</summary>
    /// <returns>Null if the file is not at such a place.</returns>
    public static MemberFolders? FoldersOf(IFileSystem files, string path)
    {
        string file = files.ResolvePath(path), member = Path.GetFullPath(Path.Combine(file, "..", ".."));
        var folders = new MemberFolders(Path.Combine(member, MemberLayout.Snap), Path.Combine(member, MemberLayout.Wal));
        return folders.Database == Path.GetFullPath(file) ? folders : null;
    }

    /// <summary>Reads the log beside the file, and changes nothing there.</summary>
    /// <param name="own">Of the member that is restored. If the file is its database, its log counts, wherever that is.</param>
    /// <param name="copy">A copy of the file, which was made before this call.</param>
    /// <returns>Null if there is no log, or the database is ahead of all of it.</returns>
    /// <exception cref="CorruptException">The log is damaged, or does not continue the database.</exception>
    /// <exception cref="WalException">Files of the log are missing.</exception>
    public static StoppedMember? ReadLog(IFileSystem files, string path, MemberFolders? own, string copy, Keyring keys)
    {
        bool isOwn = own is not null && files.ResolvePath(own.Database) == files.ResolvePath(path) && WriteAheadLog.Exists(files, own.Wal);
        if ((isOwn ? own : FoldersOf(files, path)) is not { } folders || !WriteAheadLog.Exists(files, folders.Wal))
            return null;
        var log = StoppedMember.Read(new ReadOnlyFiles(files), folders, keys);
        StoredPosition applied = StoredPosition.Read(files, copy);
        if (applied.Index < log.Start.Index)
            throw new CorruptException(path, -1, $"the database ends at index {applied.Index}, and the log begins after {log.Start.Index}");
        if (log.Entries.Any(entry => entry.Index == applied.Index && entry.Term < applied.Term))
            throw new CorruptException(path, -1, "the log is another member's");
        return applied.Index <= log.Start.Index + (ulong)log.Entries.Count ? log : null;
    }
}
