using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Boot;
using Etcd.Server.Repairing;
using Etcd.Store.Membership;

namespace Etcd.Server.Lifecycle;

/// <summary>What a data directory says about its member and its cluster. It is valid during the check of its identity.</summary>
public sealed class DataIdentity
{
    private readonly Lazy<Dictionary<ulong, string[]>> _peerUrls;

    private DataIdentity(IEnumerable<StoredMember> members, Func<IEnumerable<Entry>> readLog) =>
        _peerUrls = new(() => CollectPeerUrls(members, readLog()));

    public ulong MemberId { get; private init; }

    public ulong ClusterId { get; private init; }

    /// <summary>The member has applied its own removal.</summary>
    public bool IsRemoved { get; private init; }

    /// <summary>The last entry of the log.</summary>
    public (ulong Term, ulong Index) LogEnd { get; private init; }

    /// <summary>The peer URLs at which the data lists this member.</summary>
    public IReadOnlyList<string> OwnUrls => _peerUrls.Value.GetValueOrDefault(MemberId, []);

    /// <summary>The peer URLs of the other members.</summary>
    public IReadOnlyList<string> OtherUrls =>
        [.. _peerUrls.Value.Where(member => member.Key != MemberId).SelectMany(static member => member.Value)];

    internal static DataIdentity Of(BootedMember loaded)
    {
        (MemoryStorage log, ClusterView cluster) = (loaded.Storage, loaded.Rooms.Cluster.Current);
        return new(cluster.Members, ReadLog)
        {
            MemberId = loaded.MemberId,
            ClusterId = loaded.ClusterId,
            IsRemoved = cluster.IsRemoved(loaded.MemberId),
            LogEnd = (log.Term(log.LastIndex, out ulong term) is null ? term : 0, log.LastIndex),
        };

        IEnumerable<Entry> ReadLog() =>
            log.LastIndex >= log.FirstIndex
            && log.Entries(log.FirstIndex, log.LastIndex + 1, ulong.MaxValue, out ReadOnlyMemory<Entry> entries) is null
                ? entries.ToArray()
                : [];
    }

    /// <summary>Describes a member whose database cannot be loaded.</summary>
    internal static DataIdentity Of(OwnLog log, IEnumerable<StoredMember> members) => new(members, () => log.Contents.Entries)
    {
        MemberId = log.MemberId,
        ClusterId = log.ClusterId,
        LogEnd = log.Contents.Entries is [.., var last] ? (last.Term, last.Index) : (log.Start.Term, log.Start.Index),
    };

    /// <summary>Adds the log's changes to the member list, which may lag. A change of URLs may have been rejected, so the old ones
    /// stay.</summary>
    private static Dictionary<ulong, string[]> CollectPeerUrls(IEnumerable<StoredMember> members, IEnumerable<Entry> log)
    {
        Dictionary<ulong, string[]> urls = members.ToDictionary(static member => member.Id, static member => member.PeerUrls.ToArray());
        foreach (Entry entry in log.Where(static entry => entry.Type == EntryType.ConfChange))
        {
            ConfChange change = ConfChangeCodec.Read(entry.Data);
            if (change.Type == ConfChangeType.RemoveNode)
            {
                urls.Remove(change.NodeId);
            }
            else if (!change.Context.IsEmpty)
            {
                StoredMember changed = MemberJson.Decode(change.Context.Span, new StoredMember(change.NodeId));
                urls[change.NodeId] = [.. urls.GetValueOrDefault(change.NodeId, []).Union(changed.PeerUrls)];
            }
        }
        return urls;
    }
}
