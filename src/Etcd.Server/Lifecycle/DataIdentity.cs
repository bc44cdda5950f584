using Etcd.Server.Boot;

namespace Etcd.Server.Lifecycle;

/// <summary>What a data directory says about its member and its cluster.</summary>
public sealed record DataIdentity(ulong MemberId, ulong ClusterId)
{
    /// <summary>The member has applied its own removal.</summary>
    public bool IsRemoved { get; init; }

    internal static DataIdentity Of(BootedMember loaded) =>
        new(loaded.MemberId, loaded.ClusterId) { IsRemoved = loaded.Rooms.Cluster.Current.IsRemoved(loaded.MemberId) };
}
