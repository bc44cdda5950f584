using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;

namespace Etcd.Client.Connections;

/// <summary>Asks one endpoint which cluster it serves with a quorum, and who the members are.</summary>
/// <remarks>It bypasses the pool and has a token of its own, so another cluster's response changes nothing in the client.</remarks>
internal sealed class ClusterQuestion(GrpcChannel channel, EtcdClientOptions options)
{
    // Longer than an election.
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(5);

    private readonly TokenSource _tokens = new(options);

    /// <returns>Null if it cannot be reached, has no quorum or is a learner. An empty response if it rejects this client.</returns>
    public async Task<MemberListResponse?> AskAsync()
    {
        try
        {
            return await ListAsync().ConfigureAwait(false);
        }
        catch (RpcException problem) when (RetryPolicy.IsAnswer(problem) && !RetryPolicy.IsTemporary(problem.Status.Code))
        {
            return KnownErrors.Matches(problem.Status.Message, EtcdError.NotSupportedForLearner) ? null : new MemberListResponse();
        }
        catch (Exception problem)
            when (problem is RpcException or NoConnectionException or OperationCanceledException or ObjectDisposedException)
        {
            _tokens.Doubt();
            return null;
        }
    }

    private async Task<MemberListResponse> ListAsync()
    {
        CallOptions call = Calls.Once with { Timeout = s_limit };
        for (bool isRepeated = false; ; isRepeated = true)
        {
            if (isRepeated || _tokens.NeedsFetching)
                await _tokens.FetchAsync(_tokens.Current, channel, call, CancellationToken.None).ConfigureAwait(false);
            try
            {
                return await channel.UnaryAsync(
                    ClusterMethods.MemberList, new MemberListRequest { Linearizable = true },
                    call with { Metadata = BalancedConnection.NewHeaders(fromCaller: null, _tokens.Current) },
                    CancellationToken.None).ConfigureAwait(false);
            }
            catch (RpcException problem) when (!isRepeated && _tokens.WouldHelp(problem.Status, headers: null))
            {
                // The token has expired.
            }
        }
    }
}
