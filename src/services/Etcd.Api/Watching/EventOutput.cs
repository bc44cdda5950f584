using System.Buffers;
using Etcd.Api.Services;
using Etcd.Grpc.Server;
using Etcd.Store.Watch;

namespace Etcd.Api.Watching;

/// <summary>Copies events, whose bytes all watchers share, into the answer of one call, a part at a time.</summary>
/// <remarks>One write can wake thousands of calls. While the backlog has no room, they send small parts, so no watcher waits for another.</remarks>
internal sealed class EventOutput(ServerCall call)
{
    private const int LargePartBytes = 64 * 1024;

    /// <summary>With the head of a message, it fits into the block that each HTTP/2 stream has for itself.</summary>
    private const int SmallPartBytes = 900;

    private int _unsentBytes;
    private int _partBytes = SmallPartBytes;

    /// <summary>Before each message.</summary>
    /// <param name="bytes">What will be written for it.</param>
    public ValueTask MakeRoomAsync(long bytes)
    {
        bool isFirst = _unsentBytes == 0;
        if (_partBytes == SmallPartBytes && (!isFirst || ResponseHeaders.MaxBytes + bytes > SmallPartBytes))
            ChoosePart();
        call.FlushesSmallParts = _partBytes == SmallPartBytes;
        _unsentBytes += ResponseHeaders.MaxBytes;
        if (isFirst || (_partBytes > SmallPartBytes && _unsentBytes + bytes <= _partBytes))
            return default;
        _unsentBytes = ResponseHeaders.MaxBytes;
        return SendPartAsync();
    }

    /// <summary>Whether so many bytes would be sent in parts, by a transport that needs a preview for that.</summary>
    public bool NeedsPreview(long bytes) => _unsentBytes + bytes > _partBytes && call.WantsPreview;

    public ValueTask WriteAsync(IBufferWriter<byte> message, ReadOnlyMemory<byte> bytes)
    {
        if (_unsentBytes + bytes.Length > _partBytes)
            return WriteInPartsAsync(message, bytes);
        message.Write(bytes.Span);
        _unsentBytes += bytes.Length;
        return default;
    }

    public async ValueTask WriteAsync(IBufferWriter<byte> message, StoredEvents events)
    {
        _unsentBytes += events.WriteNext(message, _partBytes - _unsentBytes);
        while (events.BytesLeft > 0)
        {
            await SendPartAsync();
            _unsentBytes = events.WriteNext(message, _partBytes);
        }
    }

    /// <summary>Sends the rest, before the call waits for more events.</summary>
    public async ValueTask FlushAsync()
    {
        await call.FlushAsync();
        (_partBytes, _unsentBytes) = (SmallPartBytes, 0);
    }

    private void ChoosePart() => _partBytes = call.Connection.Accountant.HasBacklogRoom ? LargePartBytes : SmallPartBytes;

    private async ValueTask SendPartAsync()
    {
        await call.FlushAsync();
        ChoosePart();
    }

    private async ValueTask WriteInPartsAsync(IBufferWriter<byte> message, ReadOnlyMemory<byte> rest)
    {
        for (int room = _partBytes - _unsentBytes; rest.Length > room; room = _partBytes)
        {
            message.Write(rest.Span[..room]);
            rest = rest[room..];
            await SendPartAsync();
        }
        message.Write(rest.Span);
        _unsentBytes = rest.Length;
    }
}
