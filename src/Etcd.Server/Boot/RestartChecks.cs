using System.Text;
using Etcd.GoText;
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
            $"start {other.Name} on its own data directory; or, if that is lost, {Replacement.CureFor(options, other.Id, cluster.Members, hasData: false)}");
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

    /// <summary>Go's etcd tells users and roles apart by their bytes. Here they are text, in which invalid bytes are all alike.</summary>
    public static void CheckNames(IBackend backend)
    {
        foreach ((Bucket bucket, string kind) in new[] { (Bucket.AuthUsers, "user"), (Bucket.AuthRoles, "role") })
        {
            var names = new HashSet<string>(StringComparer.Ordinal);
            foreach (byte[] name in backend.Scan(bucket).Select(static pair => pair.Key.ToArray()))
            {
                if (names.Add(Encoding.UTF8.GetString(name)))
                    continue;
                string word = $"$'{string.Concat(name.Select(Escape))}'";
                throw new BootException(
                    $"the {kind} {word} differs from another {kind} only in bytes that are not UTF-8",
                    $"start Go's etcd again, add that {kind} with a name in UTF-8, and run with Go's client: etcdctl {kind} delete {word}");
            }
        }

        static string Escape(byte value) => char.IsAsciiLetterOrDigit((char)value) ? $"{(char)value}" : $"\\x{value:x2}";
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
            $"part of {options.LogDirectory} was lost, and new writes would be lost, too; put it back, or {Replacement.GeneralCure(options)}");
    }
}
