using Etcd.Grpc;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;

namespace Etcd.Client;

/// <summary>The server ended a watch, and it cannot be resumed.</summary>
public sealed class WatchCanceledException : EtcdClientException
{
    internal WatchCanceledException(WatchResponse response, string? deniedKeys = null)
        : base(StatusOf(response), innerException: null, deniedKeys) => Response = response;

    /// <summary>The server's last response.</summary>
    public WatchResponse Response { get; }

    /// <summary>Not 0 if the history that the watch needed has been compacted: read the keys again and watch from that read's revision + 1.</summary>
    public long CompactRevision => Response.CompactRevision;

    // Compat: a cancellation without any reason is what Go's client calls a future revision.
    private static GrpcStatus StatusOf(WatchResponse response) =>
        response.CompactRevision != 0 ? EtcdError.Compacted
        : response.CancelReason.Length == 0 ? EtcdError.FutureRevision
        : new GrpcStatus(StatusCode.FailedPrecondition, response.CancelReason);
}
