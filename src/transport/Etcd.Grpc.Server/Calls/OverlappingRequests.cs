using Etcd.Foundation.Memory;

namespace Etcd.Grpc.Server;

/// <summary>Serves a stream with one response for each request. Requests that have arrived together wait together, and the responses keep
/// their order.</summary>
/// <remarks>A client renews all its leases on one stream. One at a time, each would wait for a round trip between members.</remarks>
/// <param name="begin">Checks the call's present message, and starts the work for it. It throws to end the stream.</param>
/// <param name="write">Writes one response.</param>
/// <param name="mayOverlap">Asked for each further request.</param>
public sealed class OverlappingRequests<TResponse>(
    ServerCall call, Func<ValueTask<Task<TResponse>>> begin, Action<TResponse> write, Func<bool> mayOverlap)
{
    /// <summary>With 100 ms for a round trip, a stream then serves 640 requests a second.</summary>
    private const int MostRequests = 64;

    /// <summary>The tasks and timers of one waiting request. The first is part of the call's own memory.</summary>
    private const int RequestBytes = 2 << 10;

    private readonly Queue<Task<TResponse>> _waiting = new(1);
    private Task<bool> _reading = Task.FromResult(false);
    private long _chargedBytes;

    public async ValueTask<GrpcStatus> ServeAsync()
    {
        try
        {
            _reading = call.ReadAsync().AsTask();
            while (await _reading)
            {
                await BeginAsync();
                _reading = call.ReadAsync().AsTask();
                if (!_reading.IsCompletedSuccessfully || !await _reading || !TryMakeRoom())
                    await RespondAsync();
            }
            return GrpcStatus.Ok;
        }
        catch (Exception failure) when (!_reading.IsCompleted || _waiting.Count > 0)
        {
            // Nothing may use the call after its handler has returned.
            if (!call.CancellationToken.IsCancellationRequested)
                call.Abort(CallStatus.Of(failure, CallStatus.Canceled) ?? CallStatus.Canceled);
            await Task.WhenAll([_reading, .. _waiting])
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            throw;
        }
        finally
        {
            ReleaseMemory();
        }
    }

    private async ValueTask BeginAsync()
    {
        try
        {
            _waiting.Enqueue(await begin());
        }
        catch
        {
            await RespondAsync(); // The requests before a rejected one count.
            throw;
        }
    }

    private bool TryMakeRoom()
    {
        if (_waiting.Count == MostRequests || !mayOverlap())
            return false;
        if (!call.Connection.Sessions.TryCharge(SessionKind.Bulk, RequestBytes, isOptional: true))
            return false;
        _chargedBytes += RequestBytes;
        return true;
    }

    private async ValueTask RespondAsync()
    {
        while (_waiting.TryDequeue(out Task<TResponse>? oldest))
        {
            write(await oldest);
            if (!_waiting.TryPeek(out Task<TResponse>? next) || !next.IsCompletedSuccessfully)
                await call.FlushAsync();
        }
        ReleaseMemory();
    }

    private void ReleaseMemory()
    {
        if (_chargedBytes > 0)
            call.Connection.Sessions.Charge(-_chargedBytes);
        _chargedBytes = 0;
    }
}
