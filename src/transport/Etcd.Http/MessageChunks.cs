using System.Buffers;
using System.Text.Unicode;
using Microsoft.AspNetCore.Http;

namespace Etcd.Http;

/// <summary>Frames a streamed HTTP/1.1 response so that each message is exactly one chunk, as with Go's etcd.</summary>
/// <remarks>Clients such as etcd3gw decode each chunk as one JSON document. Kestrel would cut chunks where its buffers end, but it leaves
/// the framing to a handler that sets <c>Transfer-Encoding</c> itself.</remarks>
public sealed class MessageChunks
{
    /// <summary>Sixteen hexadecimal digits and a line end.</summary>
    private const int MaxHeadBytes = 18;

    private readonly HttpResponse _response;

    private MessageChunks(HttpResponse response) => _response = response;

    /// <summary>Takes over the framing of a response that has not started. The caller must end it with <see cref="EndResponse"/>.</summary>
    /// <returns>Null if the response has no chunks, as in HTTP/1.0 and HTTP/2.</returns>
    public static MessageChunks? TryStart(HttpContext context)
    {
        if (!HttpProtocol.IsHttp11(context.Request.Protocol) || HttpMethods.IsHead(context.Request.Method))
            return null;
        context.Response.Headers.TransferEncoding = "chunked";
        return new MessageChunks(context.Response);
    }

    /// <summary>Begins a chunk. The caller then writes exactly so many bytes to the response, and may flush in between.</summary>
    public void BeginMessage(long bytes)
    {
        Span<byte> head = stackalloc byte[MaxHeadBytes];
        Utf8.TryWrite(head, $"{bytes:x}\r\n", out int length);
        _response.BodyWriter.Write(head[..length]);
    }

    public void EndMessage() => _response.BodyWriter.Write("\r\n"u8);

    /// <summary>Writes the last chunk. The caller must flush it, because Kestrel does not.</summary>
    public void EndResponse() => _response.BodyWriter.Write("0\r\n\r\n"u8);
}
