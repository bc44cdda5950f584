using Etcd.Protocol.Joining;

namespace Etcd.Kubernetes;

/// <summary>How a pod talks to the other pods outside Raft (docs/formats/joining.md#pods).</summary>
internal interface IPodCalls
{
    /// <returns>Null if no member responds there.</returns>
    Task<JoinResponse?> AskToJoinAsync(string peerUrl, JoinRequest request, CancellationToken cancellationToken);

    /// <returns>0 if no member responds there.</returns>
    Task<ulong> AskClusterIdAsync(string peerUrl, CancellationToken cancellationToken);

    /// <summary>True only if the pod with that URL itself says that it has no data.</summary>
    Task<bool> IsEmptyAsync(string peerUrl, CancellationToken cancellationToken);

    /// <summary>Says so of this pod, until the result is disposed of.</summary>
    Task<IAsyncDisposable> ShowEmptyAsync(CancellationToken cancellationToken);
}
