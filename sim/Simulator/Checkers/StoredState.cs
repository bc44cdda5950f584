using System.Runtime.CompilerServices;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Rpc;
using Etcd.Store;
using Etcd.Store.Auth;
using Etcd.Store.Membership;

namespace Etcd.Simulation.Checkers;

/// <summary>A summary of the state that a member loads from its database. It is cheap enough to take after every entry.</summary>
internal readonly record struct StoredState(long Revision, int Leases, long LeaseBytes, long CheckpointSeconds, string Auth, string Alarms)
{
    private static readonly ConditionalWeakTable<AuthView, string> s_texts = [];

    public static StoredState Of(StoreRooms rooms) => new(
        rooms.Mvcc.AppliedRevision,
        rooms.Leases.Count,
        rooms.Leases.Bytes,
        rooms.Leases.ListCheckpoints().Sum(static checkpoint => checkpoint.RemainingSeconds),
        s_texts.GetValue(rooms.Auth.Current, static auth =>
            $"{auth.Enabled} {auth.Revision} {string.Join(' ', auth.Users.Values.Select(Describe))} {string.Join(' ', auth.Roles.Values)}"),
        rooms.Alarms.HasNoSpace || rooms.Alarms.HasCorrupt ? string.Join(' ', rooms.Alarms.Get(AlarmType.None)) : "");

    /// <summary>The salt stands for the hash. At version 3.4 the log has passwords, which a restore hashes at its own cost.</summary>
    private static string Describe(User user) =>
        $"{user.Name.ToStringUtf8()} {user.Roles} {user.Options} {string.Concat(user.Password.ToStringUtf8().Split('$')[^1].Take(22))}";
}

/// <summary>A summary of the state for which a member also needs its snapshot and its log.</summary>
internal readonly record struct ReplayedState(string Cluster, ulong V2Index, uint V2Hash, long V2Bytes)
{
    private static readonly ConditionalWeakTable<ClusterView, string> s_texts = [];

    public static ReplayedState Of(StoreRooms rooms) => new(
        s_texts.GetValue(rooms.Cluster.Current, static cluster =>
            $"{string.Join(' ', cluster.Members.Select(Describe))}, "
            + $"removed {string.Join(' ', cluster.Removed.Order())}, {cluster.Version}"),
        rooms.V2.HasKeys ? rooms.V2.Index : 0,
        rooms.V2.Hash,
        rooms.V2.HasKeys ? rooms.V2.TreeDocumentBytes : 0);

    /// <summary>Until a member has published itself, a restart may forget its name, as in Go.</summary>
    private static string Describe(StoredMember member) =>
        $"{member.Id:x}={(member.ClientUrls is [] ? "" : member.Name)},{member.IsLearner},"
        + string.Join(',', member.PeerUrls.Concat(member.ClientUrls));
}
