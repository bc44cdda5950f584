using Etcd.Client.Connections;
using Etcd.Grpc;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Client;

/// <summary>The history that a watch has been reading. Its revisions mean nothing in another cluster, or after a restore.</summary>
/// <param name="key">A key that the watch's user may read.</param>
internal sealed class WatchOrigin(IConnection connection, ByteString key)
{
    private const string WentBack = "the revision went back";
    private const string Fix = "read the keys again and start a new watch";

    private ulong _clusterId;
    private long _highestRevision;

    /// <summary>Whether the error shows a restore: the revision went back, or the cluster has another ID.</summary>
    public static bool IsOtherHistory(EtcdClientException problem) =>
        problem.Description.StartsWith(WentBack, StringComparison.Ordinal) || ClusterIdCheck.IsMismatch(problem);

    /// <summary>Begins the history at the revision before the watch's first, which usually comes from the caller's read.</summary>
    /// <remarks>A revision that the client has never seen may lie in the future, and a watch may wait for it.</remarks>
    public void BeginAfter(long revision)
    {
        (ulong clusterId, long highestRevision) = connection.Seen;
        if (revision > 0 && revision <= highestRevision)
            (_clusterId, _highestRevision) = (clusterId, revision);
    }

    /// <summary>Notes a response's header. A proxy leaves the cluster ID out of those that it makes up.</summary>
    public void Note(ResponseHeader? header)
    {
        if (header is not { ClusterId: not 0 })
            return;
        _clusterId = header.ClusterId;
        _highestRevision = Math.Max(_highestRevision, header.Revision);
    }

    /// <param name="created">The header with which a member has accepted the watch.</param>
    /// <exception cref="RpcException">The watch cannot go on there, or the cluster has not responded.</exception>
    public async ValueTask CheckAsync(ResponseHeader? created, CancellationToken cancellationToken)
    {
        if (_clusterId == 0)
            return;
        ResponseHeader? current = created;
        if (current is not { ClusterId: not 0 } || (current.ClusterId == _clusterId && current.Revision < _highestRevision))
        {
            // That member may only be lagging, which a linearizable read rules out.
            var read = new RangeRequest { Key = key, CountOnly = true };
            current =
                (await connection.UnaryAsync(KvMethods.Range, read, Calls.Repeatable, cancellationToken).ConfigureAwait(false)).Header;
        }
        if (current.ClusterId != _clusterId)
            throw Stop($"{ClusterIdCheck.Mismatch}: the watch began in cluster {_clusterId:x} and cannot go on in {current.ClusterId:x}");
        if (current.Revision < _highestRevision)
            throw Stop($"{WentBack} from {_highestRevision} to {current.Revision}: the cluster was restored, or has lost its data");
    }

    private static RpcException Stop(string cause) => new(new GrpcStatus(StatusCode.FailedPrecondition, $"{cause}; {Fix}"));
}
