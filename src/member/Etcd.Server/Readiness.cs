namespace Etcd.Server;

/// <summary>What a member may respond to. Each stage includes those before it.</summary>
public enum Readiness
{
    /// <summary>It has never had its cluster's data, or is still applying what its log has committed: only health and metrics.</summary>
    Starting,

    /// <summary>It has the cluster's data of some moment: also snapshots, hashes and the member list.</summary>
    HasData,

    /// <summary>It has applied all of its log that it may have shown before its restart: also serializable reads.</summary>
    Readable,

    /// <summary>It has caught up, its cluster knows it, and its data does not differ from the others'.</summary>
    Ready,
}
