using Etcd.Server.Boot;

namespace Etcd.Hosting.Discovery;

/// <summary>The cluster that was to be formed has all its members already.</summary>
internal sealed class ClusterFullException() : BootException(
    "failed to join discovery cluster (discovery: cluster is full)",
    "generate a new discovery token for a new cluster; to add this member to the running one, use `etcdctl member add` and --initial-cluster-state existing");
