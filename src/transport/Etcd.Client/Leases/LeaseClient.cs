using System.Runtime.CompilerServices;
using Etcd.Client.Connections;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;

namespace Etcd.Client;

/// <summary>Leases. The keys of a lease are deleted when it ends because no client keeps it alive.</summary>
public sealed class LeaseClient : ILeaseClient
{
    private static readonly TimeSpan s_shortestPause = TimeSpan.FromMilliseconds(500);

    // Used until the first answer contains the lease's time to live. Go's client waits as long.
    private static readonly TimeSpan s_unknownLifetime = TimeSpan.FromSeconds(6);

    private readonly IConnection _connection;

    internal LeaseClient(IConnection connection) => _connection = connection;

    /// <param name="ttlSeconds">The server raises it to its minimum.</param>
    /// <param name="leaseId">0: the server chooses.</param>
    public Task<LeaseGrantResponse> GrantAsync(long ttlSeconds, long leaseId, CancellationToken cancellationToken = default) =>
        _connection.SendAsync(
            LeaseMethods.Grant, new LeaseGrantRequest { TTL = ttlSeconds, ID = leaseId }, Calls.Repeatable, cancellationToken);

    /// <summary>Requests a lease with an id of the server's choice.</summary>
    /// <param name="timeToLive">Rounded up to whole seconds.</param>
    public Task<LeaseGrantResponse> GrantAsync(TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        GrantAsync(Seconds(timeToLive), leaseId: 0, cancellationToken);

    /// <summary>Ends a lease and deletes its keys.</summary>
    public Task<LeaseRevokeResponse> RevokeAsync(long leaseId, CancellationToken cancellationToken = default) =>
        _connection.SendAsync(LeaseMethods.Revoke, new LeaseRevokeRequest { ID = leaseId }, Calls.Repeatable, cancellationToken);

    /// <summary>The remaining time of a lease; its TTL is −1 if the lease does not exist.</summary>
    public Task<LeaseTimeToLiveResponse> TimeToLiveAsync(long leaseId, bool withKeys, CancellationToken cancellationToken = default) =>
        _connection.SendAsync(LeaseMethods.TimeToLive, new LeaseTimeToLiveRequest { ID = leaseId, Keys = withKeys }, Calls.Repeatable, cancellationToken);

    /// <summary>Whether a lease has any key, also outside the client's prefix.</summary>
    internal async Task<bool> HasKeysAsync(long leaseId, CancellationToken cancellationToken) =>
        (await new LeaseClient(_connection.WithoutPrefix).TimeToLiveAsync(leaseId, withKeys: true, cancellationToken).ConfigureAwait(false))
        .Keys.Count > 0;

    public Task<LeaseLeasesResponse> ListAsync(CancellationToken cancellationToken = default) =>
        _connection.SendAsync(LeaseMethods.Leases, new LeaseLeasesRequest(), Calls.Repeatable, cancellationToken);

    /// <summary>The leases that one member has.</summary>
    internal Task<LeaseLeasesResponse> ListAtAsync(string endpoint, CancellationToken cancellationToken) =>
        _connection.For(endpoint).SendAsync(LeaseMethods.Leases, new LeaseLeasesRequest(), Calls.Repeatable, cancellationToken);

    /// <summary>Renews a lease once, for its full time to live.</summary>
    /// <exception cref="EtcdClientException"><see cref="EtcdError.LeaseNotFound"/> if the lease does not exist.</exception>
    public async Task<LeaseKeepAliveResponse> KeepAliveOnceAsync(long leaseId, CancellationToken cancellationToken = default)
    {
        await Calls.TranslateAsync(_connection.EnsureTokenAsync(cancellationToken)).ConfigureAwait(false);
        CallOptions options = Calls.RequireLeader with { Timeout = _connection.RequestTimeout };
        IStreamCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> call =
            await Calls.OpenAsync(_connection, LeaseMethods.KeepAlive, options, cancellationToken).ConfigureAwait(false);
        Task<LeaseKeepAliveResponse?> renewal = call.ExchangeOnceAsync(new LeaseKeepAliveRequest { ID = leaseId }, cancellationToken);
        await Calls.TranslateAsync(renewal).ConfigureAwait(false);
        LeaseKeepAliveResponse? response = await renewal.ConfigureAwait(false);
        return response is { TTL: > 0 } ? response : throw new EtcdClientException(EtcdError.LeaseNotFound);
    }

    /// <summary>Keeps a lease alive until cancelled, with three renewals per time to live. Goes on after lost connections and when servers
    /// do not answer, as long as the lease is alive.</summary>
    /// <returns>One response per renewal. Ends when the lease has ended, or when no server has renewed it for its whole time to live: the
    /// servers may have ended it, and another client may hold the lock that depended on it.</returns>
    /// <exception cref="EtcdClientException">The server refuses the renewal for a reason that would not go away with another attempt.</exception>
    public IAsyncEnumerable<LeaseKeepAliveResponse> KeepAliveAsync(long leaseId, CancellationToken cancellationToken = default) =>
        KeepAliveAsync(leaseId, known: null, Task.Delay, cancellationToken);

    /// <param name="known">The lease's time to live, if it has just been granted.</param>
    /// <param name="pauseAsync">Waits between renewals; it may return early.</param>
    internal async IAsyncEnumerable<LeaseKeepAliveResponse> KeepAliveAsync(
        long leaseId, LeaseTerm? known, Func<TimeSpan, CancellationToken, Task> pauseAsync, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        LeaseTerm term = known ?? LeaseTerm.Begin(s_unknownLifetime);
        bool needsToken = false, hasBegun = known is not null;
        while (term.Left > TimeSpan.Zero)
        {
            LeaseTerm renewed = LeaseTerm.Begin() with { Margin = term.Margin };
            LeaseKeepAliveResponse? response = null;
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(term.AttemptLimit);
            try
            {
                if (needsToken)
                    await Calls.TranslateAsync(_connection.RenewTokenAsync(_connection.Token, limit.Token)).ConfigureAwait(false);
                needsToken = false;
                response = await KeepAliveOnceAsync(leaseId, limit.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                // This member does not answer; the next attempt goes to another one.
                continue;
            }
            catch (EtcdClientException problem) when (problem.Is(EtcdError.LeaseNotFound))
            {
                yield break;
            }
            catch (EtcdClientException problem) when (!needsToken && (problem.Is(EtcdError.InvalidAuthToken) || problem.Is(EtcdError.AuthOldRevision)))
            {
                needsToken = true;
            }
            catch (EtcdClientException problem) when (MayPass(problem) && (hasBegun || !problem.IsLasting))
            {
                // Tried again as long as the lease is alive.
            }
            TimeSpan pause = s_shortestPause;
            if (response is not null)
            {
                hasBegun = true;
                term = renewed with { Length = TimeSpan.FromSeconds(response.TTL) };
                yield return response;
                pause = term.RenewalInterval > s_shortestPause ? term.RenewalInterval : s_shortestPause;
            }
            TimeSpan left = term.Left;
            if (left > TimeSpan.Zero)
                await pauseAsync(CallLimit.ForTimer(pause < left ? pause : left), cancellationToken).ConfigureAwait(false);
        }
    }

    internal static long Seconds(TimeSpan timeToLive) => (long)Math.Ceiling(timeToLive.TotalSeconds);

    // Errors such as a missing permission do not go away with another attempt.
    private static bool MayPass(EtcdClientException problem) => RetryPolicy.IsTemporary(problem.Code)
        || problem.Code is StatusCode.ResourceExhausted or StatusCode.Aborted || ClusterIdCheck.IsMismatch(problem);
}
