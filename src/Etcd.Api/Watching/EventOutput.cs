using System.Buffers;
using Etcd.Api.Services;
using Etcd.Foundation.Threading;
using Etcd.Grpc.Server;
using Etcd.Store.Watch;

namespace Etcd.Api.Watching;

/// <summary>Copies events, whose bytes all watchers share, into the answer of one call, a part at a time.</summary>
/// <remarks>One write can wake thousands of calls. Those that find no memory for a large part send small ones, so no watcher waits for another.</remarks>
/// <param name="memory">For the large parts of all calls.</param>
internal sealed class EventOutput(ServerCall call, MemoryLine memory) : IDisposable
{
    private const int LargePartBytes = 64 * 1024;

    /// <summary>With the head of a message, it fits into the block that each HTTP/2 stream has for itself.</summary>
    private const int SmallPartBytes = 900;

    private MemoryTurn? _turn;
    private int _unsentBytes;

    private int PartBytes => _turn is null ? SmallPartBytes : LargePartBytes;

    /// <summary>Before each message.</summary>
    /// <param name="bytes">What will be written for it.</param>
    public ValueTask MakeRoomAsync(long bytes)
    {
        bool isFirst = _unsentBytes == 0;
        if (!isFirst || ResponseHeaders.MaxBytes + bytes > SmallPartBytes)
            _turn ??= memory.TryTakeTurn(LargePartBytes * call.ResponseCopies);
        call.FlushesSmallParts = _turn is null;
        _unsentBytes += ResponseHeaders.MaxBytes;
        if (isFirst || (_turn is not null && _unsentBytes + bytes <= LargePartBytes))
            return default;
        _unsentBytes = ResponseHeaders.MaxBytes;
        return call.FlushAsync();
    }

    public ValueTask WriteAsync(IBufferWriter<byte> message, ReadOnlyMemory<byte> bytes)
    {
        if (_unsentBytes + bytes.Length > PartBytes)
            return WriteInPartsAsync(message, bytes);
        message.Write(bytes.Span);
        _unsentBytes += bytes.Length;
        return default;
    }

    public async ValueTask WriteAsync(IBufferWriter<byte> message, StoredEvents events)
    {
        _unsentBytes += events.WriteNext(message, PartBytes - _unsentBytes);
        while (events.BytesLeft > 0)
        {
            await call.FlushAsync();
            _unsentBytes = events.WriteNext(message, PartBytes);
        }
    }

    /// <summary>Sends the rest and gives the memory back, before the call waits for more events.</summary>
    public async ValueTask FlushAsync()
    {
        await call.FlushAsync();
        _turn?.Dispose();
        (_turn, _unsentBytes) = (null, 0);
    }

    public void Dispose() => _turn?.Dispose();

    private async ValueTask WriteInPartsAsync(IBufferWriter<byte> message, ReadOnlyMemory<byte> rest)
    {
        for (int room = PartBytes - _unsentBytes; rest.Length > room; room = PartBytes)
        {
            message.Write(rest.Span[..room]);
            rest = rest[room..];
            await call.FlushAsync();
        }
        message.Write(rest.Span);
        _unsentBytes = rest.Length;
    }
}
