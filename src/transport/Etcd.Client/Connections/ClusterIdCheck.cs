using Etcd.Grpc;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Client.Connections;

/// <summary>Checks that all endpoints belong to the cluster that answered first, and notes how far its revision has come.</summary>
/// <remarks>If an endpoint of that cluster changes its id, the cluster was replaced, as by a restore. One call reports that, and later calls use the
/// new cluster.</remarks>
internal sealed class ClusterIdCheck
{
    /// <summary>How the text of the error begins.</summary>
    public const string Mismatch = "cluster ID mismatch";

    private const string Replaced = "the cluster was replaced, so read your keys again";

    private static readonly TimeSpan s_timeLeftOut = TimeSpan.FromHours(1);

    private readonly Lock _lock = new();
    private ulong _id;
    private long _highestRevision;

    /// <inheritdoc cref="IConnection.Seen"/>
    public (ulong ClusterId, long HighestRevision) Seen => (Volatile.Read(ref _id), Volatile.Read(ref _highestRevision));

    /// <summary>Whether a response came from another cluster. Another attempt can succeed.</summary>
    public static bool IsMismatch(EtcdClientException problem) => problem.Description.StartsWith(Mismatch, StringComparison.Ordinal);

    /// <summary>Whether this is the one call that reports a replaced cluster.</summary>
    public static bool IsReplacement(EtcdClientException problem) =>
        IsMismatch(problem) && problem.Description.EndsWith(Replaced, StringComparison.Ordinal);

    /// <summary>Whether a write at that endpoint could reach another cluster than the earlier calls did.</summary>
    public bool IsInDoubt(Endpoint endpoint) => Volatile.Read(ref _id) is not 0 and var id
        && (endpoint.Channel.IsConnected != true || endpoint.AnsweredOn != endpoint.Channel.Connections
            || (endpoint.ClusterId != 0 && endpoint.ClusterId != id));

    /// <exception cref="RpcException">The response is from another cluster.</exception>
    public void Check(Endpoint endpoint, IMessage? response)
    {
        // A proxy leaves the id out of answers that it makes itself.
        if (HeaderOf(response) is not { ClusterId: not 0 and var id, Revision: var revision })
            return;
        endpoint.AnsweredOn = endpoint.Channel.Connections;
        if (id != _id || id != endpoint.ClusterId)
            CheckId(endpoint, id);
        for (long highest = Volatile.Read(ref _highestRevision); highest < revision;)
            highest = Interlocked.CompareExchange(ref _highestRevision, revision, highest);
    }

    private void CheckId(Endpoint endpoint, ulong id)
    {
        lock (_lock)
        {
            ulong expected = _id, before = endpoint.ClusterId;
            endpoint.ClusterId = id;
            if (expected == 0 || before == expected)
                _id = id;
            if (expected == 0 || expected == id)
                return;
            if (_id != id)
                endpoint.Avoid(s_timeLeftOut);
            string fix = _id == id ? Replaced : "list only members of one cluster as endpoints";
            string text = $"{Mismatch}: {endpoint.Text} answered for cluster {id:x}, earlier answers came from {expected:x}; {fix}";
            throw new RpcException(new GrpcStatus(StatusCode.FailedPrecondition, text)) { Endpoint = endpoint.Text };
        }
    }

    private static ResponseHeader? HeaderOf(IMessage? response) => response switch
    {
        RangeResponse range => range.Header,
        PutResponse put => put.Header,
        TxnResponse txn => txn.Header,
        DeleteRangeResponse delete => delete.Header,
        WatchResponse watch => watch.Header,
        RangeStreamResponse part => part.RangeResponse?.Header,
        CompactionResponse compaction => compaction.Header,
        LeaseGrantResponse grant => grant.Header,
        LeaseKeepAliveResponse renewal => renewal.Header,
        LeaseRevokeResponse revoke => revoke.Header,
        LeaseTimeToLiveResponse time => time.Header,
        LeaseLeasesResponse leases => leases.Header,
        MemberListResponse members => members.Header,
        AuthenticateResponse token => token.Header,
        _ => null,
    };
}
