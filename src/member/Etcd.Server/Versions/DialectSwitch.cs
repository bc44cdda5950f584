using Etcd.Foundation.Logging;
using Etcd.Store.Membership;
using Etcd.Wal;

namespace Etcd.Server.Versions;

/// <summary>Makes this member write its log as members of the cluster's version do. Apply thread.</summary>
internal sealed class DialectSwitch(ulong clusterId, Cluster cluster, WriteAheadLog writeAheadLog, Logger log)
{
    public void VersionDecided()
    {
        if (cluster.Current.Version is not { } version)
            return;
        Follow();
        log.Info("updated cluster version", ("cluster-id", clusterId.ToString("x")), ("cluster-version", $"{version.Major}.{version.Minor}"));
    }

    /// <summary>What the log writes from here on is what members of the present version write.</summary>
    public void Follow() => writeAheadLog.Dialect = ClusterVersion.DialectOf(cluster.Current.Version);
}
