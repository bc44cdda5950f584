using Etcd.Grpc.Client;

namespace Etcd.Client.Connections;

/// <summary>Finds out within seconds that one of several members has stopped responding without closing its connections, as after a power
/// cut. HTTP/2's pings cannot, because servers disconnect clients that ping so often.</summary>
/// <remarks><code>
/// no response for 1 s after a request, or for 3 s on open calls ─► health check
/// no response to that in 1 s                                    ─► silent: new calls go to the other members
/// none on a new connection in 2 s, but from another member      ─► its connections are closed, so its calls fail and its watches move
/// </code>
/// The new connection tells a silent member from one whose connection is busy with a large message. Thread-safe.</remarks>
/// <param name="movesCalls">False: it never checks a member because of open calls alone, and never closes a connection.</param>
internal sealed class SilenceWatch(Endpoint endpoint, EndpointPool pool, bool movesCalls, TimeProvider time)
{
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_usualResponse = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_longestQuiet = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_confirmation = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_checkLimit = TimeSpan.FromSeconds(5);

    // Timestamps of the first request since the last response (0 if there is none), and of that response or the last check.
    private long _askedAt, _heardAt;
    private int _openCalls, _isRunning;
    private volatile bool _isSilent;

    /// <summary>A health check has gone unanswered, and the member has not responded since.</summary>
    public bool IsSilent => _isSilent;

    private bool HasWork => Volatile.Read(ref _askedAt) != 0 || (movesCalls && Volatile.Read(ref _openCalls) > 0);

    private bool IsDue => Volatile.Read(ref _askedAt) is not 0 and var asked
        ? time.GetElapsedTime(asked) >= s_usualResponse
        : HasWork && time.GetElapsedTime(Volatile.Read(ref _heardAt)) >= s_longestQuiet;

    public void CallBegan()
    {
        Interlocked.Increment(ref _openCalls);
        ExpectResponse();
    }

    /// <summary>A call that its caller has cancelled still leads to a check, because it has had no response.</summary>
    public void CallEnded() => Interlocked.Decrement(ref _openCalls);

    public void ExpectResponse()
    {
        if (pool.Count == 1)
            return;
        if (Volatile.Read(ref _askedAt) == 0)
            Interlocked.Exchange(ref _askedAt, time.GetTimestamp());
        if (Volatile.Read(ref _isRunning) != 0 || Interlocked.Exchange(ref _isRunning, 1) != 0)
            return;
        // The loop outlives this call, and must not keep its caller's request or trace.
        ThreadPool.UnsafeQueueUserWorkItem(static watch => _ = watch.RunAsync(), this, preferLocal: false);
    }

    public void ReportResponse()
    {
        _isSilent = false;
        endpoint.Log?.ReportResponse();
        BeginQuietTime();
    }

    private void BeginQuietTime()
    {
        Volatile.Write(ref _heardAt, time.GetTimestamp());
        Volatile.Write(ref _askedAt, 0);
    }

    private async Task RunAsync()
    {
        do
        {
            while (HasWork && !pool.IsDisposed)
            {
                await Task.Delay(s_tick, time).ConfigureAwait(false);
                if (IsDue)
                    await ExamineAsync().ConfigureAwait(false);
            }
            Interlocked.Exchange(ref _isRunning, 0);
        }
        while (HasWork && !pool.IsDisposed && Interlocked.Exchange(ref _isRunning, 1) == 0);
    }

    private async Task ExamineAsync()
    {
        long heardAt = Volatile.Read(ref _heardAt);
        Task check = CheckAsync(s_checkLimit);
        await check.WaitAsync(s_usualResponse, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!check.IsCompleted && Volatile.Read(ref _heardAt) == heardAt)
        {
            _isSilent = true;
            endpoint.Log?.ReportLoss("the member does not respond");
            if (movesCalls && Volatile.Read(ref _openCalls) > 0 && await IsOnlyThisOneSilentAsync().ConfigureAwait(false) && _isSilent)
                endpoint.Channel.CloseConnections();
        }
        await check.ConfigureAwait(false);
        BeginQuietTime();
    }

    private async Task<bool> IsOnlyThisOneSilentAsync()
    {
        using GrpcChannel second = endpoint.NewChannel();
        Task<bool> own = second.RespondsAsync(HealthMethods.Check, new(), s_confirmation);
        bool[] others = await Task.WhenAll(pool.Others(endpoint).Select(static other => other.Silence.CheckAsync(s_confirmation)))
            .ConfigureAwait(false);
        return !await own.ConfigureAwait(false) && Array.Exists(others, static responds => responds);
    }

    private async Task<bool> CheckAsync(TimeSpan limit)
    {
        bool responds = await endpoint.Channel.RespondsAsync(HealthMethods.Check, new(), limit).ConfigureAwait(false);
        if (responds)
            ReportResponse();
        return responds;
    }
}
