using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace RoutineOperations;

/// <summary>All that the operator looks after.</summary>
/// <param name="EncryptionKey">The value of <c>--encryption-key</c>.</param>
internal sealed record Site(Shell Shell, Cluster Cluster, KubeApiServer Api, RealS3 Minio, RealVault Vault, string EncryptionKey);
