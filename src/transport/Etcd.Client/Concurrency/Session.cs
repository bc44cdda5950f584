using Etcd.Client.Connections;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Client;

/// <summary>A lease that is kept alive until this object is disposed. Locks and elections depend on it.</summary>
/// <remarks>Thread-safe. When <see cref="Lost"/> is cancelled, another session may already hold the lock: stop the work that it protects.</remarks>
public sealed class Session : IAsyncDisposable
{
    /// <summary>Lifetime of a session's lease in seconds, as etcd's own recipes use it.</summary>
    public const long DefaultTtlSeconds = 60;

    private static readonly TimeSpan s_closingLimit = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_pauseBeforeRetry = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _closing = new();
    private readonly CancellationTokenSource _lost = new();
    private readonly CancellationTokenSource _expired = new();
    private readonly SemaphoreSlim _renewNow = new(0);
    private readonly Task _keepingAlive;
    private volatile bool _hasGivenUp;

    private Session(EtcdClient client, long leaseId, LeaseTerm? term)
    {
        Client = client;
        LeaseId = leaseId;
        Lost = _lost.Token;
        Expired = _expired.Token;
        Keys = new LeasedKeys(this);
        // Not on the caller's synchronization context: a busy UI thread must delay neither renewals nor Lost.
        _keepingAlive = Task.Run(() => KeepAliveAsync(term), CancellationToken.None);
    }

    public EtcdClient Client { get; }

    public long LeaseId { get; }

    /// <summary>Cancelled when the lease has ended, when no server has renewed it for its whole time to live, when a restore has
    /// removed a key of the session or put another before it in a lock's queue, and when the session is closed.</summary>
    public CancellationToken Lost { get; }

    /// <summary>As <see cref="Lost"/>, but not when the session's owner stops keeping a live lease alive.</summary>
    internal CancellationToken Expired { get; }

    internal Departures Departures { get; } = new();

    internal LeasedKeys Keys { get; }

    /// <summary>Requests a lease and keeps it alive.</summary>
    public static Task<Session> StartAsync(EtcdClient client, long ttlSeconds, CancellationToken cancellationToken = default) =>
        StartAsync(client, ttlSeconds, margin: 0, cancellationToken);

    /// <param name="margin">See <see cref="LeaseTerm.Margin"/>.</param>
    internal static async Task<Session> StartAsync(EtcdClient client, long ttlSeconds, double margin, CancellationToken cancellationToken)
    {
        LeaseTerm asked = LeaseTerm.Begin() with { Margin = margin };
        LeaseGrantResponse granted;
        try
        {
            granted = await client.Lease.GrantAsync(ttlSeconds, leaseId: 0, cancellationToken).ConfigureAwait(false);
        }
        catch (EtcdClientException problem) when (ClusterIdCheck.IsReplacement(problem))
        {
            // A new session depends on nothing of the old cluster. The first lease expires unused.
            return await StartAsync(client, ttlSeconds, margin, cancellationToken).ConfigureAwait(false);
        }
        LeaseTerm term = asked with { Length = TimeSpan.FromSeconds(granted.TTL) };
        if (term.Left < term.RenewalInterval)
        {
            // The request has waited for the cluster, so the lease is younger than it seems. A renewal shows that.
            term = LeaseTerm.Begin(term.Length) with { Margin = margin };
            await client.Lease.KeepAliveOnceAsync(granted.ID, cancellationToken).ConfigureAwait(false);
        }
        return new Session(client, granted.ID, term);
    }

    /// <summary>Keeps an existing lease alive.</summary>
    public static Session Resume(EtcdClient client, long leaseId) => new(client, leaseId, term: null);

    /// <summary>Writes a key that is deleted when the session ends, such as the address of a running service.</summary>
    /// <remarks>The session watches the key, as it does those of its locks. If the lease is revoked, <see cref="Lost"/> does not wait for the next
    /// renewal.</remarks>
    public async Task<PutResponse> PutAsync(ByteString key, ByteString value, CancellationToken cancellationToken = default)
    {
        PutResponse response =
            await Client.Kv.PutAsync(new PutRequest { Key = key, Value = value, Lease = LeaseId }, cancellationToken).ConfigureAwait(false);
        Keys.Add(key, response.Header.Revision);
        return response;
    }

    /// <inheritdoc cref="PutAsync(ByteString, ByteString, CancellationToken)"/>
    public Task<PutResponse> PutAsync(string key, string value, CancellationToken cancellationToken = default) =>
        PutAsync(ByteString.CopyFromUtf8(key), ByteString.CopyFromUtf8(value), cancellationToken);

    /// <summary>Stops keeping the lease alive without revoking it: its keys stay until it expires.</summary>
    public async Task OrphanAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await _keepingAlive.ConfigureAwait(false);
    }

    /// <summary>Ends the session and revokes the lease, so that its keys are deleted at once.</summary>
    public async Task CloseAsync(CancellationToken cancellationToken = default)
    {
        await OrphanAsync().ConfigureAwait(false);
        await Client.Lease.RevokeAsync(LeaseId, cancellationToken).ConfigureAwait(false);
        await _expired.CancelAsync().ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            using var limit = new CancellationTokenSource(s_closingLimit);
            // A lost lease has ended; whoever waits to hear of it must not wait for a server that does not answer.
            await (Lost.IsCancellationRequested ? OrphanAsync() : CloseAsync(limit.Token)).ConfigureAwait(false);
        }
        catch (Exception problem) when (problem is EtcdClientException or OperationCanceledException or ObjectDisposedException)
        {
            // The session is closed either way, and the lease expires by itself.
        }
        _closing.Dispose();
        _lost.Dispose();
        _expired.Dispose();
    }

    /// <summary>As <see cref="DisposeAsync"/>, but goes on in the background if the cluster does not respond, and revokes a lost lease too:
    /// a new leader gives every lease its full time again, and its keys would hold up the queue for that long.</summary>
    internal async Task EndAsync()
    {
        TimeSpan patience = Lost.IsCancellationRequested ? TimeSpan.Zero : s_closingLimit;
        await RevokeAndDisposeAsync().WaitAsync(patience, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task RevokeAndDisposeAsync()
        {
            await OrphanAsync().ConfigureAwait(false);
            await LeaseCleanup.RunAsync(limit => Client.Lease.RevokeAsync(LeaseId, limit)).ConfigureAwait(false);
            await _expired.CancelAsync().ConfigureAwait(false);
            await DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Runs work that only makes sense while the lease is alive.</summary>
    /// <returns>Null if the lease ended first.</returns>
    internal async Task<T?> WhileAliveAsync<T>(Func<CancellationToken, Task<T>> action, CancellationToken cancellationToken)
        where T : class
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Expired);
        try
        {
            T result = await action(end.Token).ConfigureAwait(false);
            return Expired.IsCancellationRequested ? null : result;
        }
        catch (OperationCanceledException) when (Expired.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Repeats a step after temporary errors, while the session lasts. The step has to be safe to carry out twice.</summary>
    internal async Task<T> RepeatAsync<T>(Func<Task<T>> step, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await step().ConfigureAwait(false);
            }
            catch (EtcdClientException problem) when (MayPass(problem, Client))
            {
                await Task.Delay(s_pauseBeforeRetry, cancellationToken).ConfigureAwait(false);
                if (Lost.IsCancellationRequested)
                    throw;
            }
        }
    }

    /// <summary>Whether the error is temporary for a session's work.</summary>
    /// <remarks>A member that restarts forgets even a token that the client has just fetched.</remarks>
    internal static bool MayPass(EtcdClientException problem, EtcdClient client) =>
        RetryPolicy.IsTemporary(problem.Code) || problem.Is(EtcdError.Compacted) || problem.Is(EtcdError.TooManyRequests)
        || WatchOrigin.IsOtherHistory(problem)
        || (client.HasCredentials && TokenSource.IsAboutToken(problem.Description));

    /// <summary>Ends the session as if its lease had expired, which it then does.</summary>
    internal void GiveUp()
    {
        _hasGivenUp = true;
        _closing.Cancel();
    }

    /// <summary>Finds out at once whether the lease still exists.</summary>
    internal void RenewNow()
    {
        if (_renewNow.CurrentCount == 0)
            _renewNow.Release();
    }

    private async Task KeepAliveAsync(LeaseTerm? term)
    {
        try
        {
            await foreach (LeaseKeepAliveResponse _ in
                Client.Lease.KeepAliveAsync(LeaseId, term, _renewNow.WaitAsync, _closing.Token).ConfigureAwait(false))
            {
                // An answer means that the lease was renewed. Nothing else is needed of it.
            }
        }
        catch (Exception problem) when (problem is EtcdClientException or ObjectDisposedException)
        {
            // The server refuses to renew the lease, or the client has been disposed, so the lease will end.
        }
        catch (OperationCanceledException) when (_hasGivenUp)
        {
            // A restore has taken a key or a lock of the session.
        }
        catch (OperationCanceledException)
        {
            // The session's owner has closed it.
            await _lost.CancelAsync().ConfigureAwait(false);
            return;
        }
        // Lost first: it must not wait for the calls that end with the lease.
        await Task.WhenAll(_lost.CancelAsync(), _expired.CancelAsync()).ConfigureAwait(false);
    }
}
