using Etcd.Foundation.Logging;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Wal;

namespace Etcd.Server.Versions;

/// <summary>Makes this member write its log as members of the cluster's version do. Apply thread.</summary>
internal sealed class DialectSwitch(ulong clusterId, Cluster cluster, BatchingBackend backend, WriteAheadLog writeAheadLog, Logger log)
{
    /// <summary>Inside the entry that decided on a version: also records which database schema this is, for etcd 3.6 and later read it.</summary>
    /// <param name="replayed">The database has the entry already.</param>
    public void VersionDecided(bool replayed)
    {
        if (cluster.Current.Version is not { } version)
            return;
        if (!replayed)
            StorageVersion.Follow(backend, version);
        Follow();
        log.Info("updated cluster version", ("cluster-id", clusterId.ToString("x")), ("cluster-version", $"{version.Major}.{version.Minor}"));
    }

    /// <summary>What the log writes from here on is what members of the present version write.</summary>
    public void Follow() => writeAheadLog.Dialect = ClusterVersion.DialectOf(cluster.Current.Version);
}
