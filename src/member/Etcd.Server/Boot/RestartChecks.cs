using Etcd.Foundation.GoText;
using Etcd.Protocol.Raft;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Wal;

namespace Etcd.Server.Boot;

/// <summary>Reasons not to run on files that can be read. Each throws a <see cref="BootException"/>.</summary>
internal static class RestartChecks
{
    /// <summary>Two members with the same id would both vote under it. Go's etcd starts on the data of any member.</summary>
    public static void CheckOwner(WalRecovery recovery, ClusterView cluster, MemberOptions options)
    {
        bool Fits(StoredMember member) => member.Name == options.Name && member.PeerUrls.Order(GoStringComparer.Instance).SequenceEqual(options.PeerUrls.Order(GoStringComparer.Instance));
        ulong ownId = recovery.Metadata.NodeId;
        if (options.ForceNewCluster || cluster.Find(ownId) is not { } owner || Fits(owner) || cluster.Members.FirstOrDefault(Fits) is not { } other)
            return;
        throw new BootException(
            $"this data directory belongs to member {ownId:x} ({owner.Name}), and the flags are those of member {other.Id:x} ({other.Name})",
            $"start {other.Name} on its own data directory; or, if that is lost, {Replacement.FixFor(options, other.Id, cluster.Members, hasData: false)}");
    }

    /// <summary>What a newer etcd keeps in its database is unknown here, and would be lost.</summary>
    public static void CheckLayout(BatchingBackend backend)
    {
        string storage = StorageVersion.Read(backend);
        if (ClusterVersion.TryParse(storage, out ClusterVersion version) && version > MemberOptions.OwnVersion)
        {
            throw new BootException(
                $"version \"{version}\" is not supported",
                $"the database has the layout of etcd {version.Major}.{version.Minor}: start that one, or convert the database with its `etcdutl migrate`");
        }
    }

    public static void CheckVersion(ClusterVersion? cluster)
    {
        if (cluster is { } version && version > MemberOptions.OwnVersion)
        {
            throw new BootException(
                $"invalid downgrade; server version is lower than determined cluster version (current-server-version {MemberOptions.ServerVersion}, determined-cluster-version {version.Major}.{version.Minor})",
                "this data directory belongs to a newer etcd; start that one");
        }
    }

    /// <summary>Entries that the database has seen but the log has lost would make new entries look applied
    /// (docs/formats/disk.md#consistent-index): etcd then acknowledges writes that have no effect. We refuse instead.</summary>
    /// <remarks>Also before a repair: another member's database would hide that this one has forgotten entries and votes.</remarks>
    public static void CheckNotBehind(WalContents log, SnapshotMetadata start, ulong consistentIndex, MemberOptions options)
    {
        ulong last = log.Entries.Count > 0 ? log.Entries[^1].Index : start.Index;
        if (last >= consistentIndex)
            return;
        throw new LostLogException(
            $"the write-ahead log ends at index {last} but the database holds the effects of index {consistentIndex}",
            $"part of {options.LogDirectory} was lost, and new writes would be lost, too; put it back, or {Replacement.GeneralFix(options)}");
    }
}
