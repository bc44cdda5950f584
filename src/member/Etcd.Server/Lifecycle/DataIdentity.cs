using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Boot;
using Etcd.Server.Repairing;
using Etcd.Store.Membership;

namespace Etcd.Server.Lifecycle;

/// <summary>What a data directory says about its member and its cluster. It is valid during the check of its identity.</summary>
public sealed class DataIdentity
{
    private readonly Lazy<StoredMember[]> _history;

    private DataIdentity(IEnumerable<StoredMember> members, Func<IEnumerable<Entry>> readLog) =>
        _history = new(() => CollectHistory(members, readLog()));

    public ulong MemberId { get; private init; }

    public ulong ClusterId { get; private init; }

    /// <summary>The member has applied its own removal.</summary>
    public bool IsRemoved { get; private init; }

    /// <summary>The last entry of the log.</summary>
    public (ulong Term, ulong Index) LogEnd { get; private init; }

    /// <summary>The newest peer URLs at which the data lists this member.</summary>
    public IReadOnlyList<string> OwnUrls => Own.FirstOrDefault()?.PeerUrls ?? [];

    /// <summary>Those and the earlier ones, because the log does not show whether a change of URLs was rejected.</summary>
    public IEnumerable<string> AllOwnUrls => Own.SelectMany(static entry => entry.PeerUrls);

    /// <summary>The client URLs that this member published at its last start.</summary>
    public IReadOnlyList<string> ClientUrls => Own.LastOrDefault()?.ClientUrls ?? [];

    /// <summary>The peer URLs of the other members.</summary>
    public IReadOnlyList<string> OtherUrls =>
        [.. _history.Value.Where(one => one.Id != MemberId).DistinctBy(static entry => entry.Id).SelectMany(static one => one.PeerUrls)];

    /// <summary>The members, each with the name and the client URLs that it has published, if the data has them.</summary>
    internal IEnumerable<StoredMember> Members => _history.Value.GroupBy(static entry => entry.Id)
        .Select(static versions => versions.Last() with { PeerUrls = versions.First().PeerUrls });

    private IEnumerable<StoredMember> Own => _history.Value.Where(entry => entry.Id == MemberId);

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

    /// <summary>Lists each version of each member's entry, newest first. The stored member list may lag behind the log.</summary>
    private static StoredMember[] CollectHistory(IEnumerable<StoredMember> members, IEnumerable<Entry> log)
    {
        List<StoredMember> history = [.. members];
        foreach (Entry entry in log.Where(static entry => entry.Type == EntryType.ConfChange))
        {
            ConfChange change = ConfChangeCodec.Read(entry.Data);
            if (change.Type == ConfChangeType.RemoveNode)
                history.RemoveAll(member => member.Id == change.NodeId);
            else if (!change.Context.IsEmpty)
                history.Add(MemberJson.Decode(change.Context.Span, new StoredMember(change.NodeId)));
        }
        // A promotion names no URL.
        return [.. history.Where(static member => member.PeerUrls.Count > 0).Reverse()];
    }
}
