using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using Metadata = Etcd.Grpc.Metadata;

namespace Etcd.Client.Connections;

/// <summary>Calls to a cluster: picks a member, waits while none can be reached, adds the token, repeats what may be repeated.</summary>
internal sealed class BalancedConnection : IConnection
{
    private const string TokenKey = "token";
    private const string ApiVersionKey = "client-api-version";
    private const string ApiVersion = "3.7";

    private readonly EtcdClientOptions _options;
    private readonly TimeProvider _time;
    private readonly EndpointPool _pool;
    private readonly TokenSource _tokens;
    private readonly Dictionary<string, BalancedConnection> _pinned = [];
    private readonly CancellationTokenSource _disposal = new();
    private Metadata _usualHeaders = NewHeaders(fromCaller: null, token: null);
    private long _failedOpenings;
    private bool _isDisposed;

    public BalancedConnection(EtcdClientOptions options, TimeProvider time)
        : this(options, time, new TokenSource(options))
    {
        if (options.AutoSyncInterval is not { Ticks: > 0 } interval)
            return;
        // The loop outlives this call, and must not keep its caller's request or trace.
        ThreadPool.UnsafeQueueUserWorkItem(
            sync => _ = sync.RunAsync(interval, time, _disposal.Token), new MemberSync(_pool, options), preferLocal: false);
    }

    private BalancedConnection(EtcdClientOptions options, TimeProvider time, TokenSource tokens)
    {
        _options = options;
        _time = time;
        _tokens = tokens;
        _pool = new EndpointPool(options, time);
    }

    public IReadOnlyList<string> Endpoints => _pool.Texts;

    public IReadOnlyList<string> FailingEndpoints => [.. _pool.Failing.Select(static endpoint => endpoint.Text)];

    public TimeSpan? RequestTimeout => _options.RequestTimeout;

    public bool HasCredentials => _tokens.HasCredentials;

    public string? Token => _tokens.Current;

    public (ulong ClusterId, long HighestRevision) Seen => _pool.Cluster.Seen;

    public long FailedOpenings => Volatile.Read(ref _failedOpenings);

    public string? NameKeys(IMessage request) => _options.NamesDeniedKeys ? RequestKeys.Name(request) : null;

    public IConnection For(string endpoint)
    {
        if (_pool.Count == 1 && _pool.Texts[0] == endpoint)
            return this;
        lock (_pinned)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, typeof(EtcdClient));
            if (!_pinned.TryGetValue(endpoint, out BalancedConnection? pinned))
            {
                pinned = new BalancedConnection(_options with { Endpoints = [endpoint] }, _time, _tokens);
                _pinned.Add(endpoint, pinned);
            }
            return pinned;
        }
    }

    public void ReplaceEndpoints(IReadOnlyList<string> endpoints) => _pool.Replace(endpoints);

    public async Task EnsureTokenAsync(CancellationToken cancellationToken)
    {
        if (NeedsLogin(WatchMethods.Watch.Path, request: null))
            await FetchTokenAsync(stale: null, cancellationToken).ConfigureAwait(false);
    }

    public Task RenewTokenAsync(string? stale, CancellationToken cancellationToken) => FetchTokenAsync(stale, cancellationToken);

    public async Task<TResponse> UnaryAsync<TRequest, TResponse>(
        GrpcMethod<TRequest, TResponse> method, TRequest request, CallOptions options, CancellationToken cancellationToken)
        where TRequest : IMessage
        where TResponse : class, IMessage<TResponse>
    {
        var attempts = new CallAttempts(method.Path, options.Timeout ?? _options.RequestTimeout, _options.OnFailedAttempt, _time, cancellationToken);
        using (attempts)
        {
            bool isAuthenticate = ReferenceEquals(method, AuthMethods.Authenticate);
            while (true)
            {
                if (!isAuthenticate && NeedsLogin(method.Path, request))
                    await FetchTokenAsync(stale: null, attempts, cancellationToken).ConfigureAwait(false);
                Endpoint? endpoint = null;
                long? outage = null;
                bool isSent = false;
                string? token = isAuthenticate ? null : _tokens.Current;
                try
                {
                    endpoint = await _pool.NextAsync(attempts.Token).ConfigureAwait(false);
                    outage = endpoint.Channel.Outage;
                    CallOptions attempt = options with { Timeout = attempts.RemainingTime(), Metadata = Headers(options.Metadata, token) };
                    if (!options.IsRepeatable && _pool.Cluster.IsInDoubt(endpoint))
                    {
                        await IdentifyAsync(endpoint, attempt, attempts, cancellationToken).ConfigureAwait(false);
                        attempt = attempt with { Timeout = attempts.RemainingTime() };
                    }
                    isSent = true;
                    CancellationToken end = cancellationToken;
                    // The server must not get a deadline, because the taker of the parts may need any time.
                    if (options.TakePart is { } take)
                        (attempt, end) = (attempt with { Timeout = null, TakePart = attempts.WithoutLimit(take) }, attempts.Token);
                    UnaryCall<TResponse> call = Begin(endpoint, method, request, attempt, end);
                    await call.Ended;
                    TResponse response = Finish(endpoint, call, end);
                    await _pool.Cluster.CheckAsync(endpoint, response, attempts.Token).ConfigureAwait(false);
                    return response;
                }
                catch (NoConnectionException problem)
                {
                    endpoint?.ReportUnreachable(problem);
                    attempts.LastConnectionProblem = problem.Message;
                    if (GivesUp(attempts))
                        throw attempts.NoConnection(problem, _pool.Problem());
                }
                catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
                {
                    throw attempts.DeadlineExceeded(Reason(endpoint, outage));
                }
                catch (RpcException problem)
                {
                    GrpcStatus status = problem.Status;
                    endpoint?.ReportError(status.Code);
                    endpoint?.Log?.ReportError(problem);
                    if (status.Code == StatusCode.DeadlineExceeded && attempts.IsExpired)
                        throw attempts.DeadlineExceeded(Reason(endpoint, outage));
                    problem.Endpoint ??= endpoint?.Text;
                    endpoint?.ReportReachable();
                    attempts.ReportFailure(status);
                    bool needsToken = !isAuthenticate && _tokens.WouldHelp(status, options.Metadata);
                    bool mayRepeat = needsToken || RetryPolicy.MayRepeat(problem, isSent ? options : Calls.Repeatable, _pool.Count);
                    bool isCutOff = status.Code == StatusCode.Unavailable && !RetryPolicy.IsAnswer(problem);
                    if (!mayRepeat && isCutOff && endpoint is { Silence.IsSilent: true })
                        throw new RpcException(new GrpcStatus(status.Code, "the member does not respond"), new StuckCall(endpoint.Text));
                    if (!mayRepeat || attempts.Count >= RetryPolicy.MaxAttempts)
                        throw;
                    if (endpoint is not null && status.Code == StatusCode.Unavailable)
                        attempts.LastRejection = new StuckCall(endpoint.Text, status.Message);
                    // An expired token is routine and costs no pause.
                    if (!needsToken || attempts.Count > 1)
                        await attempts.PauseAsync(RetryPolicy.PauseAfter(attempts.Count - 1, _pool.Count)).ConfigureAwait(false);
                    if (needsToken && HasCredentials && endpoint is { ClusterId: 0 } && Seen.ClusterId != 0)
                        await IdentifyByLoginAsync(endpoint, attempts).ConfigureAwait(false);
                    if (needsToken)
                        await FetchTokenAsync(token, attempts, cancellationToken).ConfigureAwait(false);
                }
            }
        }
    }

    public async Task<IStreamCall<TRequest, TResponse>> OpenStreamAsync<TRequest, TResponse>(
        GrpcMethod<TRequest, TResponse> method, CallOptions options, CancellationToken cancellationToken)
        where TRequest : IMessage
        where TResponse : class, IMessage<TResponse>
    {
        using var attempts = new CallAttempts(method.Path, options.Timeout ?? options.OpeningTimeout, onFailure: null, _time, cancellationToken);
        while (true)
        {
            if (NeedsLogin(method.Path, request: null))
                await FetchTokenAsync(stale: null, attempts, cancellationToken).ConfigureAwait(false);
            Endpoint? endpoint = null;
            try
            {
                endpoint = await _pool.NextAsync(attempts.Token).ConfigureAwait(false);
                TimeSpan? rest = options.Timeout is null ? null : attempts.RemainingTime();
                CallOptions attempt = options with { Timeout = rest, Metadata = Headers(options.Metadata, _tokens.Current) };
                endpoint.Silence.ExpectResponse();
                IStreamCall<TRequest, TResponse> stream =
                    await endpoint.Channel.OpenStreamAsync(method, attempt, cancellationToken).ConfigureAwait(false);
                endpoint.ReportReachable();
                endpoint.Silence.CallBegan();
                return new EndpointStream<TRequest, TResponse>(stream, endpoint, _pool);
            }
            catch (NoConnectionException problem)
            {
                Interlocked.Increment(ref _failedOpenings);
                endpoint?.ReportUnreachable(problem);
                if (GivesUp(attempts))
                    throw attempts.NoConnection(problem, _pool.Problem());
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                throw attempts.DeadlineExceeded(Reason(endpoint, endpoint?.Channel.Outage));
            }
        }
    }

    public void Dispose()
    {
        lock (_pinned)
        {
            _isDisposed = true;
            foreach (BalancedConnection pinned in _pinned.Values)
                pinned.Dispose();
        }
        _pool.Dispose();
        _disposal.Cancel();
    }

    private static UnaryCall<TResponse> Begin<TRequest, TResponse>(
        Endpoint endpoint, GrpcMethod<TRequest, TResponse> method, TRequest request, CallOptions options,
        CancellationToken cancellationToken)
        where TRequest : IMessage
        where TResponse : class, IMessage<TResponse>
    {
        UnaryCall<TResponse> call = endpoint.Channel.Start(method, request, options, cancellationToken);
        endpoint.Silence.CallBegan();
        return call;
    }

    private static TResponse Finish<TResponse>(Endpoint endpoint, UnaryCall<TResponse> call, CancellationToken cancellationToken)
        where TResponse : class, IMessage<TResponse>
    {
        endpoint.Silence.CallEnded();
        TResponse response = call.Finish(cancellationToken);
        endpoint.Silence.ReportResponse();
        endpoint.ReportReachable();
        return response;
    }

    /// <summary>Asks for the cluster's id before a write. The list of members needs neither a quorum nor a right to any key.</summary>
    /// <exception cref="RpcException">It is another cluster's, or the member does not serve.</exception>
    private async Task IdentifyAsync(Endpoint endpoint, CallOptions options, CallAttempts attempts, CancellationToken cancellationToken)
    {
        UnaryCall<MemberListResponse> call = Begin(endpoint, ClusterMethods.MemberList, new(), options, cancellationToken);
        await call.Ended;
        try
        {
            await _pool.Cluster.CheckAsync(endpoint, Finish(endpoint, call, cancellationToken), attempts.Token).ConfigureAwait(false);
        }
        catch (RpcException problem) when (RetryPolicy.IsAnswer(problem) && !RetryPolicy.IsTemporary(problem.Status.Code))
        {
            return; // A member that rejects this caller rejects the write too, and with the error that the caller needs.
        }
        endpoint.AnsweredOn = endpoint.Channel.Connections;
    }

    /// <summary>A member of another cluster rejects every token, and so would never show its cluster's id.</summary>
    /// <exception cref="RpcException">It is another cluster's.</exception>
    private async Task IdentifyByLoginAsync(Endpoint endpoint, CallAttempts attempts)
    {
        Task<MemberListResponse?> question = endpoint.Question.AskAsync();
        await ((Task)question).WaitAsync(attempts.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (question.IsCompleted)
            await _pool.Cluster.CheckAsync(endpoint, await question.ConfigureAwait(false), attempts.Token).ConfigureAwait(false);
    }

    /// <summary>A login needs a quorum and takes time, so calls that need no quorum, and lease renewals, keep a token that is only in
    /// doubt.</summary>
    private bool NeedsLogin(string path, IMessage? request)
    {
        if (!_tokens.HasCredentials)
            return false;
        if (_pool.HasLostAllConnections)
            _tokens.Doubt();
        return _tokens.NeedsFetching && (_tokens.Current is null || !CannotWait());

        bool CannotWait() => request is RangeRequest { Serializable: true } or MemberListRequest || path == LeaseMethods.KeepAlive.Path
            || path.StartsWith(MaintenanceMethods.Service, StringComparison.Ordinal);
    }

    private async Task FetchTokenAsync(string? stale, CallAttempts attempts, CancellationToken cancellationToken)
    {
        try
        {
            await FetchTokenAsync(stale, attempts.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw attempts.DeadlineExceeded(_pool.Problem());
        }
    }

    private bool GivesUp(CallAttempts attempts) =>
        attempts.IsEndless || (_pool.IsHopeless && !(_options.WaitsForHostNames && _pool.HasUnknownHost && !attempts.HasWaitedLong));

    /// <summary>What a call waited for when its time ran out.</summary>
    /// <param name="endpoint">Null: for a member that can be reached.</param>
    /// <param name="outage">The channel's, when the attempt began. Only if that outage still lasts is it certain that nothing was sent.</param>
    private StuckCall? Reason(Endpoint? endpoint, long? outage) =>
        endpoint is null || (endpoint.Problem is not null && outage is not null && outage == endpoint.Channel.Outage) ? _pool.Problem() : new StuckCall(endpoint.Text);

    private Task FetchTokenAsync(string? stale, CancellationToken cancellationToken) =>
        _tokens.FetchAsync(stale, this, Calls.Repeatable with { Timeout = _options.LoginTimeout }, cancellationToken);

    private Metadata Headers(Metadata? fromCaller, string? token)
    {
        if (fromCaller is not null)
            return NewHeaders(fromCaller, token);
        Metadata usual = _usualHeaders;
        return usual.Get(TokenKey) == token ? usual : _usualHeaders = NewHeaders(fromCaller: null, token);
    }

    public static Metadata NewHeaders(Metadata? fromCaller, string? token)
    {
        var headers = new Metadata { { ApiVersionKey, ApiVersion } };
        if (token is not null)
            headers.Add(TokenKey, token);
        if (fromCaller is not null)
        {
            foreach (MetadataEntry entry in fromCaller)
                headers.Add(entry);
        }
        return headers;
    }
}
