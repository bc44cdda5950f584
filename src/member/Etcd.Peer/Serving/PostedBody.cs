using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;

namespace Etcd.Peer.Serving;

/// <summary>Reads whole bodies, giving memory only for what has arrived.</summary>
internal static class PostedBody
{
    /// <returns>Null if it is longer than <paramref name="maxBytes"/>, or is not such a message.</returns>
    /// <exception cref="IOException">It broke off.</exception>
    public static async Task<T?> ReadMessageAsync<T>(HttpContext http, MessageParser<T> parser, int maxBytes)
        where T : class, IMessage<T>
    {
        try
        {
            return await ReadAsync(http.Request, maxBytes, http.RequestAborted) is { } body ? parser.ParseFrom(body.Span) : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <returns>Null if it is longer than <paramref name="maxBytes"/>.</returns>
    /// <exception cref="IOException">It broke off.</exception>
    public static async ValueTask<ReadOnlyMemory<byte>?> ReadAsync(HttpRequest request, int maxBytes, CancellationToken cancellationToken)
    {
        if (request.ContentLength > maxBytes)
            return null;
        PipeReader reader = request.BodyReader;
        // Copied out of the pipe, because unread bytes count towards its limit.
        var bytes = new ArrayBufferWriter<byte>();
        while (true)
        {
            ReadResult result = await reader.ReadAsync(cancellationToken);
            if (bytes.WrittenCount + result.Buffer.Length > maxBytes)
                return null;
            foreach (ReadOnlyMemory<byte> part in result.Buffer)
                bytes.Write(part.Span);
            reader.AdvanceTo(result.Buffer.End);
            if (result.IsCompleted)
                return bytes.WrittenMemory;
        }
    }
}
