using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.Store.AtRest;
using Etcd.Store.Membership;
using Etcd.Wal;

namespace Etcd.Restoring.Offline.Restore;

/// <summary>The log of a restored member: one entry per member, all committed.</summary>
internal static class FirstLog
{
    // Every etcd reads the oldest dialect.
    private const WireDialect Dialect = WireDialect.Gogo;

    /// <param name="name">Of the member whose log it is.</param>
    /// <param name="clusterId">Null derives it from the members' ids.</param>
    public static MemberMetadata Write(
        IFileSystem files, string directory, IReadOnlyList<StoredMember> members, string name, SnapshotMetadata position, Keyring keys,
        ulong? clusterId = null)
    {
        clusterId ??= ClusterIdentity.ClusterId(members.Select(static member => member.Id));
        var identity = new MemberMetadata(members.Single(member => member.Name == name).Id, clusterId.Value);
        var options = new WalOptions { Dialect = Dialect, PreparesSegmentsInBackground = false, Keys = keys };
        files.RequireRoom(directory, options.SegmentBytes);
        using WriteAheadLog wal = WriteAheadLog.Create(files, directory, identity.Encode(), options);
        Entry[] entries = [.. members.Select(static (member, i) => EntryFor(member, (ulong)i + 1))];
        wal.Save(new HardState(position.Term, members[0].Id, position.Index), entries);
        wal.SaveSnapshot(new WalSnapshot(position.Index, position.Term, position.ConfState));
        return identity;
    }

    private static Entry EntryFor(StoredMember member, ulong index)
    {
        var change = new ConfChange(0, ConfChangeType.AddNode, member.Id, MemberJson.Encode(member));
        return new Entry(NewCluster.Term, index, EntryType.ConfChange, ConfChangeCodec.Encode(change, Dialect));
    }
}
