using Etcd.Foundation.Memory;
using Etcd.Http.Http2.Streams;
using Etcd.Protocol.Errors;

namespace Etcd.Grpc.Server;

/// <summary>What one call holds of the member's memory (docs/internals/memory.md). For one thread at a time.</summary>
public sealed class CallMemory(Call call)
{
    /// <summary>So much is part of what every call takes.</summary>
    public const int TinyBytes = 2048;

    /// <summary>A longer request is read only when there is memory for it.</summary>
    public const int SmallBodyBytes = 64 << 10;

    private WorkReservation? _work;
    private long _sessionBytes;

    public long WorkBytes => _work?.Bytes ?? 0;

    /// <summary>It waits for another client, and counts among the sessions meanwhile.</summary>
    public bool IsParked { get; private set; }

    private MemoryAccountant Accountant => call.Connection.Accountant;

    /// <summary>Waits for more work memory, which the call holds until <see cref="Release"/>.</summary>
    public async ValueTask ReserveAsync(long bytes)
    {
        if (bytes <= TinyBytes)
            return;
        await WorkOf(call.Caller?.Name).GrowAsync(bytes, isLarge: false, call.CancellationToken);
        await call.Connection.WaitForRoomAsync();
    }

    /// <summary>Waits for work memory, and then reads a large request. Until then flow control keeps it with its client.</summary>
    /// <param name="copies">How many times its size it takes while it is served.</param>
    /// <param name="stream">Null for HTTP/1.1.</param>
    /// <exception cref="EtcdException">Too many wait, or the client stalled while others did.</exception>
    public async ValueTask<T> ReceiveAsync<T>(long bytes, int copies, Http2Stream? stream, Func<CancellationToken, ValueTask<T>> read)
    {
        // A body is read before its caller is known, so it takes the turn of its connection's user.
        WorkReservation work = WorkOf(call.Caller?.Name ?? call.Connection.Sessions.Account?.User);
        ValueTask<bool> waiting = work.TryGrowForBodyAsync(bytes * copies, call.CancellationToken);
        stream = waiting.IsCompleted ? null : stream;
        stream?.SetParked(true);
        try
        {
            if (!await waiting)
                throw new EtcdException(EtcdError.TooManyLargeRequests);
        }
        finally
        {
            stream?.SetParked(false);
        }
        // Not disposed of: an eviction may come after the end.
        var evicted = new CancellationTokenSource();
        await using CancellationTokenRegistration link = call.CancellationToken.Register(evicted.Cancel);
        using MemoryHolder holder = work.WaitForClient(bytes, () => _ = evicted.CancelAsync());
        // What arrives lies in its connection's buffers, and must not count a second time.
        Accountant.Charge(MemoryUse.Backlog, -bytes);
        try
        {
            return await read(evicted.Token);
        }
        catch (OperationCanceledException) when (holder.IsEvicted)
        {
            throw new EtcdException(EtcdError.RequestSentTooSlowly);
        }
        finally
        {
            Accountant.Charge(MemoryUse.Backlog, bytes);
        }
    }

    private WorkReservation WorkOf(string? user)
    {
        (_work ??= new WorkReservation(Accountant)).User = user ?? "";
        return _work;
    }

    /// <summary>Sends what was written. A client that stalls is cut off if others wait for the work memory of its call.</summary>
    /// <param name="bytes">What was written, about.</param>
    /// <exception cref="OperationCanceledException">The client is gone or was cut off.</exception>
    public async ValueTask FlushAsync(long bytes)
    {
        ValueTask flushing = call.FlushAsync();
        if (flushing.IsCompleted || WorkBytes == 0)
        {
            await flushing;
            return;
        }
        // Through a token, whose registration ends here: an eviction may come when the call's object serves another request.
        var evicted = new CancellationTokenSource();
        await using CancellationTokenRegistration cutOff = evicted.Token.Register(call.CutOff);
        using MemoryHolder holder = _work!.WaitForClient(bytes, () => _ = evicted.CancelAsync());
        await flushing;
    }

    /// <summary>Counts so many bytes among the sessions, in place of those that it counted before.</summary>
    /// <returns>False if there is no room for them.</returns>
    public bool TryHold(SessionKind kind, long bytes)
    {
        bytes = bytes <= TinyBytes ? 0 : bytes;
        if (bytes > _sessionBytes && !call.Connection.Sessions.TryCharge(kind, bytes - _sessionBytes))
            return false;
        if (bytes < _sessionBytes)
            call.Connection.Sessions.Charge(bytes - _sessionBytes);
        _sessionBytes = bytes;
        return true;
    }

    /// <summary>Moves the call from work to the sessions: it may wait for hours, and must not hold up the client that it waits for.</summary>
    /// <returns>False if there is no room for it.</returns>
    public bool TryPark(long bytes)
    {
        _work?.Release();
        return IsParked = TryHold(SessionKind.Bulk, bytes);
    }

    /// <summary>Gives everything back. The call may reserve again afterwards.</summary>
    public void Release()
    {
        _work?.Release();
        IsParked = false;
        TryHold(SessionKind.Call, 0);
    }
}
