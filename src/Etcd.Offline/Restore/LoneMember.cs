using Etcd.Bolt;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.Store.AtRest;
using Etcd.Store.Membership;
using Etcd.Store.V2;
using Etcd.Wal.Snapshots;

namespace Etcd.Offline.Restore;

/// <summary>Restores a scratch copy of a database without copying it again.</summary>
public static class LoneMember
{
    /// <summary>Moves the database into a new data directory, as that of a cluster with one member and the same version.</summary>
    public static void Restore(IFileSystem files, string databasePath, string dataDirectory, StoredMember member)
    {
        using var draft = new DraftFolder(files, dataDirectory);
        MemberFolders folders = draft.Folders;
        files.Rename(databasePath, folders.Database);
        using BoltDatabase database = BoltDatabase.Open(files, folders.Database);
        var cluster = new NewCluster([member]);
        cluster.TakeOver(database, nextRevision: null);
        NewCluster.ClearAlarms(database);
        using BoltReadTransaction content = database.BeginRead();
        var position = new SnapshotMetadata(cluster.ConfState, cluster.LastIndex, NewCluster.Term);
        byte[] document = cluster.MakeV2Document(new V2Store(), StoredVersions.Read(content).Cluster);
        new SnapshotDirectory(files, folders.Snap).Save(new Snapshot(position, document));
        FirstLog.Write(files, folders.Wal, [member], member.Name, position, Keyring.None);
        draft.Complete();
    }
}
