namespace Etcd.Simulation.Rebuilding;

/// <summary>How the operator gets a cluster back that is lost for good (docs/recover/backup.md).</summary>
internal enum RebuildKind
{
    None,

    /// <summary><c>etcdutl recover</c> with the directories of some survivors.</summary>
    Recover,

    /// <summary>One survivor starts once with <c>--force-new-cluster</c>.</summary>
    ForceNewCluster,

    /// <summary><c>etcdutl restore</c> from the archive, on every machine.</summary>
    Restore,

    /// <summary><c>etcd init --from</c> on a machine with an empty disk.</summary>
    InitFrom,
}
