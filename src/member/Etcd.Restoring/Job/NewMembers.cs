using Etcd.Restoring.Offline;
using Etcd.Store.Membership;

namespace Etcd.Restoring.Job;

/// <summary>The members of a restored cluster.</summary>
/// <param name="OwnName">The name of the member whose data is built.</param>
/// <param name="Choose">Gives all members, once the source has been read.</param>
internal sealed record NewMembers(string OwnName, Func<SourceData, IReadOnlyList<StoredMember>> Choose)
{
    /// <summary>One member, which the others join later.</summary>
    public static NewMembers Alone(StoredMember self) => new(self.Name, _ => [self]);

    /// <summary>One member with a new id.</summary>
    /// <param name="token">The ids derive from it, so it must differ from that of any earlier cluster at these URLs.</param>
    public static NewMembers Alone(string name, IReadOnlyList<string> peerUrls, string token) =>
        Alone(new StoredMember(ClusterIdentity.InitialMemberId(peerUrls, token)) { Name = name, PeerUrls = peerUrls });

    /// <summary>Members that each run the restore. Their ids derive from the data, so members with different data cannot join.</summary>
    /// <param name="list">Gets the members of the backup.</param>
    public static NewMembers Together(string ownName, Func<IReadOnlyList<StoredMember>, InitialCluster> list) => new(
        ownName,
        data => list(data.Content.Members).TryMakeMembers(data.Token, out IReadOnlyList<StoredMember>? members, out string? error)
            ? members
            : throw new OfflineException(error));
}
