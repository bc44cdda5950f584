using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;

namespace Etcd.Client.Connections;

/// <summary>The deadline that all attempts of one unary call share, and a record of those that failed.</summary>
internal sealed class CallAttempts : IDisposable
{
    /// <summary>How long a call waits for a connection if the caller has set no limit.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(30);

    private const string DeadlineText = "context deadline exceeded";

    private readonly string _method;
    private readonly Action<FailedAttempt>? _onFailure;
    private readonly TimeSpan? _limit;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource? _deadline;
    private readonly CancellationToken _cancelledByCaller;
    private long _started;

    public CallAttempts(string method, TimeSpan? limit, Action<FailedAttempt>? onFailure, TimeProvider time, CancellationToken cancellationToken)
    {
        _method = method;
        _onFailure = onFailure;
        _limit = limit;
        _time = time;
        _started = time.GetTimestamp();
        _cancelledByCaller = cancellationToken;
        if (limit is { } timeout)
        {
            _deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            _deadline.CancelAfter(CallLimit.ForTimer(timeout));
        }
    }

    /// <summary>Cancelled by the caller or by the deadline.</summary>
    public CancellationToken Token => _deadline?.Token ?? _cancelledByCaller;

    public bool IsExpired => _limit is { } limit && _time.GetElapsedTime(_started) >= limit;

    /// <summary>The call has no limit and has waited long enough for a connection.</summary>
    public bool IsEndless => _limit is null && !_cancelledByCaller.CanBeCanceled && HasWaitedLong;

    public bool HasWaitedLong => _time.GetElapsedTime(_started) >= LongestWait;

    /// <summary>Attempts that reached a server and failed.</summary>
    public int Count { get; private set; }

    public string? LastConnectionProblem { get; set; }

    /// <summary>It says more than "no answer" of an attempt that the deadline cut short.</summary>
    public StuckCall? LastRejection { get; set; }

    public TimeSpan? RemainingTime()
    {
        if (_limit is not { } limit)
            return null;
        TimeSpan remaining = limit - _time.GetElapsedTime(_started);
        return remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero;
    }

    /// <summary>Returns the taker of a response's parts, with the limit stopped while it runs, and begun anew after each part.</summary>
    public Action<ReadOnlyMemory<byte>> WithoutLimit(Action<ReadOnlyMemory<byte>> take) => part =>
    {
        _deadline?.CancelAfter(Timeout.InfiniteTimeSpan);
        take(part);
        _started = _time.GetTimestamp();
        _deadline?.CancelAfter(CallLimit.ForTimer(_limit!.Value));
    };

    public void ReportFailure(in GrpcStatus status)
    {
        _onFailure?.Invoke(new FailedAttempt(_method, Count, status.ToString()));
        Count++;
    }

    /// <summary>The error of a call whose time has run out. The reported attempt also names the connection problem that took up the time.</summary>
    /// <param name="reason">What the call was waiting for, if known.</param>
    public RpcException DeadlineExceeded(StuckCall? reason)
    {
        string description = LastConnectionProblem is null
            ? DeadlineText
            : "latest balancer error: last connection error: " + LastConnectionProblem;
        ReportFailure(new GrpcStatus(StatusCode.DeadlineExceeded, description));
        var status = new GrpcStatus(StatusCode.DeadlineExceeded, DeadlineText);
        reason = reason?.Fault is null ? LastRejection ?? reason : reason;
        return reason is null ? new RpcException(status) : new RpcException(status, reason);
    }

    /// <summary>The error of a call that got no connection.</summary>
    public RpcException NoConnection(NoConnectionException last, StuckCall? reason)
    {
        ReportFailure(last.Status);
        return reason is null ? new RpcException(last.Status, last) : new RpcException(last.Status, reason);
    }

    /// <exception cref="RpcException">The deadline came first.</exception>
    public async Task PauseAsync(TimeSpan pause)
    {
        if (pause == TimeSpan.Zero)
            return;
        try
        {
            await Task.Delay(pause, _time, Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!_cancelledByCaller.IsCancellationRequested)
        {
            throw DeadlineExceeded(reason: null);
        }
    }

    public void Dispose() => _deadline?.Dispose();
}
