using Etcd.Client.Connections;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;

namespace Etcd.Client;

/// <summary>One watch, resumed after the last revision seen whenever its stream breaks.</summary>
/// <remarks>One reader at a time; <see cref="RequestProgressAsync"/> may be called at the same time.</remarks>
public sealed class Watcher : IAsyncDisposable
{
    // A member that restarts or takes a snapshot from its leader forgets even a new token.
    private const int TokensPerResume = 5;

    private static readonly TimeSpan s_pauseBeforeResume = TimeSpan.FromMilliseconds(100);

    private readonly IConnection _connection;
    private readonly KeyRange _range;
    private readonly WatchOptions _options;
    private readonly WatchOrigin _origin;
    private readonly bool _asksForProgress;
    private readonly long _failedOpeningsBefore;
    private readonly List<Event> _fragments = [];
    private IStreamCall<WatchRequest, WatchResponse>? _stream;
    // Null: the watch has a stream of its own.
    private WatchClient? _sharing;
    private string? _token;
    private bool _isProgressWanted;
    private bool _hasBegun;
    private bool _isResumed;
    private bool _needsToken;
    private volatile bool _isDisposed;
    private int _refusedTokens;

    internal Watcher(IConnection connection, KeyRange range, WatchOptions options, WatchClient? sharing)
    {
        _connection = connection;
        _range = range;
        _options = options;
        _origin = new WatchOrigin(connection, range.Key);
        _origin.BeginAfter(options.StartRevision - 1);
        _sharing = sharing;
        _failedOpeningsBefore = connection.FailedOpenings;
        // Progress keeps a quiet watch's revision ahead of compactions. The owner of a stream asks for it explicitly.
        _asksForProgress = options.ProgressNotify || sharing is not null;
        NextRevision = options.StartRevision;
    }

    /// <summary>The first revision that has not been reported yet. 0 until the server has accepted a watch without a start revision.</summary>
    public long NextRevision { get; private set; }

    /// <summary>Waits for the next response with events or progress.</summary>
    /// <param name="cancellationToken">Also closes the stream; a later call resumes.</param>
    /// <exception cref="WatchCanceledException">The server ended the watch.</exception>
    /// <exception cref="EtcdClientException">The server refuses the stream for a reason that would not go away with another attempt,
    /// or the cluster was replaced or restored.</exception>
    public async Task<WatchResponse> NextAsync(CancellationToken cancellationToken = default)
    {
        while (true)
        {
            WatchResponse? response;
            bool wasOpen = _stream is not null;
            try
            {
                IStreamCall<WatchRequest, WatchResponse> stream = _stream ?? await OpenAsync(cancellationToken).ConfigureAwait(false);
                response = await stream.ReadAsync(cancellationToken).ConfigureAwait(false);
                if (response is { Created: true, Canceled: false })
                {
                    (_isResumed, _hasBegun) = (_hasBegun || _connection.FailedOpenings != _failedOpeningsBefore, true);
                    await _origin.CheckAsync(response.Header, cancellationToken).ConfigureAwait(false);
                }
            }
            catch (Exception problem) when (problem is RpcException or NoConnectionException)
            {
                await RecoverAsync(problem, cancellationToken).ConfigureAwait(false);
                continue;
            }
            catch (OperationCanceledException)
            {
                await CloseStreamAsync().ConfigureAwait(false);
                // The stream also ends with the token of the earlier call that opened it.
                if (cancellationToken.IsCancellationRequested || !wasOpen)
                    throw;
                continue;
            }
            if (response is null)
            {
                // The server ended the stream without an error, as it does when it stops, or the shared stream dropped this watch.
                await CloseStreamAsync().ConfigureAwait(false);
                await Task.Delay(s_pauseBeforeResume, cancellationToken).ConfigureAwait(false);
            }
            else if (await AcceptAsync(response, cancellationToken).ConfigureAwait(false))
            {
                return response;
            }
        }
    }

    /// <summary>Asks for a progress response. The server answers once the watch has caught up, and some versions do not answer at all.</summary>
    public async Task RequestProgressAsync(CancellationToken cancellationToken = default)
    {
        _isProgressWanted = true;
        if (_stream is not { } stream)
            return;
        try
        {
            await stream.WriteAsync(new WatchRequest { ProgressRequest = new WatchProgressRequest() }, cancellationToken)
                .ConfigureAwait(false);
            _isProgressWanted = false;
        }
        catch (RpcException)
        {
            // The reader resumes the watch and asks again.
        }
    }

    /// <summary>Ends the watch. Reads throw <see cref="ObjectDisposedException"/>, also one that is waiting for events.</summary>
    public ValueTask DisposeAsync()
    {
        _isDisposed = true;
        return CloseStreamAsync();
    }

    /// <summary>Prepares the next attempt after the stream has failed, or throws if that would fail as well.</summary>
    private async Task RecoverAsync(Exception problem, CancellationToken cancellationToken)
    {
        bool wasShared = _stream is SharedWatch;
        await CloseStreamAsync().ConfigureAwait(false);
        GrpcStatus status = problem is RpcException call ? call.Status : ((NoConnectionException)problem).Status;
        if (wasShared && status.Code == StatusCode.ResourceExhausted)
        {
            // The message that was too large may have belonged to another watch.
            _sharing = null;
            return;
        }
        // The shared stream limits its wait for a connection, but a caller with a token has a limit of its own.
        bool waitsLonger = wasShared && status.Code == StatusCode.DeadlineExceeded && cancellationToken.CanBeCanceled;
        // A setting has to change first, usually one of ours. Once the watch has worked, the cause is on the server's side and may pass.
        if (!_hasBegun && problem.InnerException is StuckCall && !waitsLonger)
            throw new EtcdClientException(status, problem);
        if (!WantsNewToken(status.Message) && !MayPass(status.Code))
            throw new EtcdClientException(status, problem);
        await Task.Delay(s_pauseBeforeResume, cancellationToken).ConfigureAwait(false);
    }

    private async Task<IStreamCall<WatchRequest, WatchResponse>> OpenAsync(CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        IStreamCall<WatchRequest, WatchResponse> stream = await CreateAsync(cancellationToken).ConfigureAwait(false);
        // A full fence: either a concurrent disposal finds the stream, or the next line sees the disposal.
        Interlocked.Exchange(ref _stream, stream);
        if (!_isDisposed)
            return stream;
        await CloseStreamAsync().ConfigureAwait(false);
        throw new ObjectDisposedException(typeof(Watcher).FullName);
    }

    private async Task<IStreamCall<WatchRequest, WatchResponse>> CreateAsync(CancellationToken cancellationToken)
    {
        _fragments.Clear();
        if (_needsToken)
            await _connection.RenewTokenAsync(_token, cancellationToken).ConfigureAwait(false);
        _needsToken = false;
        await _connection.EnsureTokenAsync(cancellationToken).ConfigureAwait(false);
        _token = _connection.Token;
        IStreamCall<WatchRequest, WatchResponse> stream =
            _sharing?.Join(_token)
            ?? await _connection.OpenStreamAsync(WatchMethods.Watch, Calls.RequireLeader, cancellationToken).ConfigureAwait(false);
        try
        {
            await stream.WriteAsync(new WatchRequest { CreateRequest = NewRequest() }, cancellationToken).ConfigureAwait(false);
            if (_isProgressWanted)
            {
                _isProgressWanted = false;
                await stream.WriteAsync(new WatchRequest { ProgressRequest = new WatchProgressRequest() }, cancellationToken)
                    .ConfigureAwait(false);
            }
        }
        catch (RpcException)
        {
            // The next read returns the server's reason.
        }
        return stream;
    }

    private WatchCreateRequest NewRequest()
    {
        var request = new WatchCreateRequest
        {
            Key = _range.Key,
            RangeEnd = _range.End,
            StartRevision = NextRevision,
            ProgressNotify = _asksForProgress,
            PrevKv = _options.PreviousKeyValue,
            Fragment = _options.Fragment,
        };
        if (_options.NoPut)
            request.Filters.Add(WatchCreateRequest.Types.FilterType.Noput);
        if (_options.NoDelete)
            request.Filters.Add(WatchCreateRequest.Types.FilterType.Nodelete);
        return request;
    }

    /// <summary>Updates the watch's state from a response.</summary>
    /// <returns>Whether the caller gets the response.</returns>
    private async Task<bool> AcceptAsync(WatchResponse response, CancellationToken cancellationToken)
    {
        if (response.Canceled)
        {
            await CloseStreamAsync().ConfigureAwait(false);
            if (!WantsNewToken(response.CancelReason))
            {
                bool isDenied = response.CancelReason.Contains(EtcdError.PermissionDenied.Message, StringComparison.Ordinal);
                throw new WatchCanceledException(
                    response, isDenied ? _connection.NameKeys(new WatchRequest { CreateRequest = NewRequest() }) : null);
            }
            await Task.Delay(s_pauseBeforeResume, cancellationToken).ConfigureAwait(false);
            return false;
        }
        _origin.Note(response.Header);
        if (response.Created)
        {
            if (NextRevision == 0)
                NextRevision = response.Header.Revision + 1;
            _refusedTokens = 0;
            return _isResumed && _options.ReportsResumption;
        }
        if (response.Fragment)
        {
            _fragments.AddRange(response.Events);
            return false;
        }
        if (_fragments.Count > 0)
        {
            _fragments.AddRange(response.Events);
            response.Events.Clear();
            response.Events.AddRange(_fragments);
            _fragments.Clear();
        }
        if (response.Events.Count > 0)
            NextRevision = response.Events[^1].Kv.ModRevision + 1;
        else if (response.Header.Revision >= NextRevision)
            NextRevision = response.Header.Revision + 1;
        // A stopping member reports progress unasked. A response to a request for progress has the id -1.
        return response.Events.Count > 0 || _options.ProgressNotify || response.WatchId < 0;
    }

    // Before the watch has worked, Unknown is more likely the answer of a server that is not etcd.
    private bool MayPass(StatusCode code) => RetryPolicy.IsTemporary(code) && (_hasBegun || code != StatusCode.Unknown);

    /// <summary>Decides whether a refusal is worth another attempt with a new token.</summary>
    private bool WantsNewToken(string reason)
    {
        // Compat: older servers refuse a watch whose token has expired with "permission denied".
        EtcdError[] ofTokens = [EtcdError.InvalidAuthToken, EtcdError.AuthOldRevision, EtcdError.UserEmpty, EtcdError.PermissionDenied];
        if (!_connection.HasCredentials || !Array.Exists(ofTokens, error => reason.Contains(error.Message, StringComparison.Ordinal)))
            return false;
        _needsToken = true;
        return ++_refusedTokens <= (_hasBegun ? TokensPerResume : 1);
    }

    private async ValueTask CloseStreamAsync()
    {
        IStreamCall<WatchRequest, WatchResponse>? stream = Interlocked.Exchange(ref _stream, null);
        // On a stream of its own, HTTP/2's flow control makes the server wait for a slow reader.
        if (stream is SharedWatch { HasOverflowed: true })
            _sharing = null;
        if (stream is not null)
            await stream.DisposeAsync().ConfigureAwait(false);
    }
}
