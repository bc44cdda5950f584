using Etcd.Foundation.Files;
using Etcd.Store.Membership;
using Etcd.Store.V2;

namespace Etcd.Restoring.Offline.Restore;

/// <summary>Restores a scratch copy of a database without copying it again.</summary>
public static class LoneMember
{
    /// <summary>Moves the database into a new data directory, as that of a cluster with one member and the same version.</summary>
    public static void Restore(IFileSystem files, string databasePath, string dataDirectory, StoredMember member)
    {
        using var draft = new DraftFolder(files, dataDirectory);
        files.Rename(databasePath, draft.Folders.Database);
        var restore = new MemberRestore(files, draft.Folders, CancellationToken.None);
        restore.Write([member], member.Name, revision: null, new V2Store(), restore.ReadContent().Version);
        draft.Complete();
    }
}
