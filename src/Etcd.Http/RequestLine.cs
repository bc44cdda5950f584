using Etcd.Foundation.Threading;
using Etcd.Http.Http2.Streams;
using Microsoft.AspNetCore.Http;

namespace Etcd.Http;

/// <summary>Where large requests wait before their bodies are read. Thread-safe.</summary>
/// <param name="maxBytes">Of the requests that are served at once.</param>
/// <param name="maxWaiting">Each of them holds what its client may send ahead.</param>
public sealed class RequestLine(long maxBytes, int maxWaiting)
{
    /// <summary>A body of up to this size takes less than its request does anyway.</summary>
    public const int TinyBytes = 2048;

    private readonly MemoryLine _line = new(maxBytes), _arrived = new(maxBytes / 2, TinyBytes);

    /// <summary>For a small request that has arrived whole, before it is copied and parsed. It does not wait behind large ones, whose pace
    /// their clients set.</summary>
    public ValueTask<MemoryTurn> TakeSmallTurnAsync(long bytes, CancellationToken cancellationToken) => _arrived.TakeTurnAsync(bytes, cancellationToken);

    /// <returns>Null if too many wait.</returns>
    public ValueTask<MemoryTurn?> TakeTurnAsync(HttpRequest request, long bytes, CancellationToken cancellationToken) =>
        TakeTurnAsync((request.BodyReader as RequestBody)?.Stream, bytes, cancellationToken);

    /// <param name="stream">Null for HTTP/1.1.</param>
    /// <returns>Null if too many wait.</returns>
    public async ValueTask<MemoryTurn?> TakeTurnAsync(Http2Stream? stream, long bytes, CancellationToken cancellationToken)
    {
        if (_line.Count >= maxWaiting)
            return null;
        ValueTask<MemoryTurn> waiting = _line.TakeTurnAsync(bytes, cancellationToken);
        if (waiting.IsCompleted || stream is null)
            return await waiting;
        stream.SetParked(true);
        try
        {
            return await waiting;
        }
        finally
        {
            stream.SetParked(false);
        }
    }
}
