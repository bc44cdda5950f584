using Etcd.Grpc;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Client.Connections;

/// <summary>Checks that all endpoints belong to the cluster that answered first, and notes how far its revision has come.</summary>
/// <remarks>The cluster was replaced, as by a restore, if one of its endpoints changes its id. It was also replaced if any other endpoint
/// shows a new id while none serves the old one. One call reports that, and later calls use the new cluster.</remarks>
internal sealed class ClusterIdCheck(EndpointPool pool)
{
    /// <summary>How the text of the error begins.</summary>
    public const string Mismatch = "cluster ID mismatch";

    private const string Replaced = "the cluster was replaced, so read your keys again";

    private static readonly TimeSpan s_timeLeftOut = TimeSpan.FromHours(1), s_timeInDoubt = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    // The clusters that have served beside the client's, or that it has left. An outage does not turn them into its successor.
    private readonly HashSet<ulong> _foreign = [];
    private Task _inquiry = Task.CompletedTask;
    private ulong _id;
    // The id of the replaced cluster, until a call has reported the replacement; otherwise 0.
    private ulong _unreported;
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
            || (endpoint.ClusterId != 0 && endpoint.ClusterId != id) || Volatile.Read(ref _unreported) != 0);

    /// <param name="patience">Ends the wait for the other endpoints. The inquiry goes on, and a later call gets its result.</param>
    /// <exception cref="RpcException">The response is from another cluster.</exception>
    public ValueTask CheckAsync(Endpoint endpoint, IMessage? response, CancellationToken patience)
    {
        // A proxy leaves the id out of answers that it makes itself.
        if (HeaderOf(response) is not { ClusterId: not 0 } header)
            return ValueTask.CompletedTask;
        endpoint.AnsweredOn = endpoint.Channel.Connections;
        if (header.ClusterId != Volatile.Read(ref _id) || header.ClusterId != endpoint.ClusterId || Volatile.Read(ref _unreported) != 0)
            return CheckNewIdAsync(endpoint, header, patience);
        NoteRevision(header.Revision);
        return ValueTask.CompletedTask;
    }

    private async ValueTask CheckNewIdAsync(Endpoint endpoint, ResponseHeader header, CancellationToken patience)
    {
        await NoteId(endpoint, header.ClusterId).WaitAsync(patience).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Judge(endpoint, header.ClusterId);
        NoteRevision(header.Revision);
    }

    private void NoteRevision(long revision)
    {
        for (long highest = Volatile.Read(ref _highestRevision); highest < revision;)
            highest = Interlocked.CompareExchange(ref _highestRevision, revision, highest);
    }

    /// <returns>The inquiry that the verdict on this id depends on, if any.</returns>
    private Task NoteId(Endpoint endpoint, ulong id)
    {
        lock (_lock)
        {
            ulong expected = _id, before = endpoint.ClusterId;
            endpoint.ClusterId = id;
            if (expected == 0)
                Volatile.Write(ref _id, id);
            else if (id != expected && before == expected)
                Adopt(id);
            else if (id != expected && !_foreign.Contains(id))
                return _inquiry.IsCompleted ? _inquiry = Task.Run(() => InquireAsync(endpoint, expected, id)) : _inquiry;
            return Task.CompletedTask;
        }
    }

    /// <summary>Asks the other endpoints whether the client's cluster still serves.</summary>
    private async Task InquireAsync(Endpoint witness, ulong expected, ulong id)
    {
        bool mayServe = false;
        var questions = pool.Others(witness).Select(static async other =>
            (Endpoint: other, Response: await other.Question.AskAsync().ConfigureAwait(false)));
        await foreach (var question in Task.WhenEach(questions).ConfigureAwait(false))
        {
            (Endpoint other, MemberListResponse? response) = await question.ConfigureAwait(false);
            if (response?.Header?.ClusterId == expected)
            {
                lock (_lock)
                    _foreign.Add(id);
                return;
            }
            // A rejection names no cluster. The next response of that endpoint will.
            mayServe |= response is { Header: null or { ClusterId: 0 } } && other.ClusterId == expected;
        }
        lock (_lock)
        {
            if (!mayServe && _id == expected)
                Adopt(id);
        }
    }

    private void Adopt(ulong id)
    {
        _foreign.Add(_id);
        _foreign.Remove(id);
        Volatile.Write(ref _unreported, _id);
        Volatile.Write(ref _id, id);
    }

    private void Judge(Endpoint endpoint, ulong id)
    {
        lock (_lock)
        {
            if (id != _id)
            {
                endpoint.Avoid(_foreign.Contains(id) ? s_timeLeftOut : s_timeInDoubt);
                throw Error(_id, "list only members of one cluster as endpoints");
            }
            if (Interlocked.Exchange(ref _unreported, 0) is not 0 and var former)
                throw Error(former, Replaced);
        }

        RpcException Error(ulong expected, string fix)
        {
            string text = $"{Mismatch}: {endpoint.Text} answered for cluster {id:x}, earlier answers came from {expected:x}; {fix}";
            return new RpcException(new GrpcStatus(StatusCode.FailedPrecondition, text)) { Endpoint = endpoint.Text };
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
