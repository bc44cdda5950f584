using Etcd.Bolt;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Store.V2;
using Etcd.Wal.Snapshots;

namespace Etcd.Restoring.Offline.Restore;

/// <summary>Turns the database in the draft of a <see cref="MemberReplacement"/> into a member of a new cluster
/// (docs/formats/disk.md#restoring-in-place).</summary>
public sealed class MemberRestore(IFileSystem files, MemberFolders draft, CancellationToken cancellationToken)
{
    /// <summary>The database gains only a few pages, and a larger one is mapped whole.</summary>
    private const long FirstMapBytes = 1 << 20;

    private readonly OfflineDatabase _databases = new(files, OfflineDatabase.DefaultLockTimeout, cancellationToken);

    /// <summary>An encrypted database stays so, and the other files get its data key.</summary>
    public Keyring Keys { get; init; } = Keyring.None;

    /// <summary>Null derives it from the members' ids.</summary>
    public ulong? ClusterId { get; set; }

    /// <inheritdoc cref="NewCluster.Removed"/>
    public IReadOnlyCollection<ulong> Removed { get; set; } = [];

    /// <summary>Makes the database of a snapshot.</summary>
    /// <exception cref="OfflineException">The snapshot is not sound.</exception>
    public SnapshotChecksum Copy(SnapshotFile snapshot, string snapshotPath, bool skipsHashCheck)
    {
        MemberChecksums.Verify(files, snapshotPath);
        SnapshotChecksum checksum = SnapshotCopy.Write(files, snapshot, draft.Database, skipsHashCheck, cancellationToken);
        if (skipsHashCheck)
        {
            using BoltDatabase database = _databases.Write(draft.Database, FirstMapBytes);
            SnapshotCopy.CheckPages(database, snapshotPath, cancellationToken);
        }
        return checksum;
    }

    /// <param name="source">For messages.</param>
    public StoredContent ReadContent(string source = "the backup")
    {
        using BoltDatabase database = _databases.Read(draft.Database);
        using BoltReadTransaction transaction = database.BeginRead();
        DatabaseFormat format = DatabaseFormat.Read(transaction, Keys, source);
        if (format.Key is { } key)
            Keys.Use(key);
        return StoredContent.Read(transaction, format);
    }

    /// <param name="name">Of this member.</param>
    /// <param name="revision">The store continues here, and all before counts as compacted. Null keeps the history.</param>
    /// <param name="v2">Of the old cluster; gets the new members.</param>
    /// <param name="version">The old cluster's; null lets the members decide.</param>
    public MemberMetadata Write(IReadOnlyList<StoredMember> members, string name, long? revision, V2Store v2, ClusterVersion? version)
    {
        var cluster = new NewCluster(members) { Removed = Removed };
        using (BoltDatabase database = _databases.Write(draft.Database, FirstMapBytes))
        {
            cluster.TakeOver(database, revision);
            NewCluster.ClearAlarms(database);
        }
        var position = new SnapshotMetadata(cluster.ConfState, cluster.LastIndex, NewCluster.Term);
        new SnapshotDirectory(files, draft.Snap) { Keys = Keys }.Save(new Snapshot(position, cluster.MakeV2Document(v2, version)));
        return FirstLog.Write(files, draft.Wal, members, name, position, Keys, ClusterId);
    }
}
