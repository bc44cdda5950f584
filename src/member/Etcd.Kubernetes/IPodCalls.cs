using Etcd.Protocol.Joining;

namespace Etcd.Kubernetes;

/// <summary>How a pod talks to the other pods outside Raft (docs/formats/joining.md#pods).</summary>
internal interface IPodCalls
{
    /// <returns>Null if no member responds there.</returns>
    Task<JoinResponse?> AskToJoinAsync(string peerUrl, JoinRequest request, CancellationToken cancellationToken);

    /// <returns>0 if no member responds there.</returns>
    Task<ulong> AskClusterIdAsync(string peerUrl, CancellationToken cancellationToken);

    /// <returns>Null unless the pod with that URL itself says what its volume has.</returns>
    Task<VolumeContent?> AskContentAsync(string peerUrl, CancellationToken cancellationToken);

    /// <summary>Tells whoever asks what this pod's volume has, until the result is disposed of.</summary>
    Task<IAsyncDisposable> ShowContentAsync(VolumeContent content, CancellationToken cancellationToken);
}
