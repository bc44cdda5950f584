namespace Etcd.Store.Membership;

/// <summary>What any thread may read of a <see cref="Cluster"/>.</summary>
public sealed class ReadOnlyCluster(Cluster cluster)
{
    public ClusterView Current => cluster.Current;
}
