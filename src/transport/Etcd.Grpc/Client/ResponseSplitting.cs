using System.Runtime.ExceptionServices;
using Etcd.Protocol.Wire;

namespace Etcd.Grpc.Client;

/// <summary>Hands over the large response of a unary call in parts while it arrives (<see cref="CallOptions.TakePart"/>).</summary>
/// <remarks><c>Grpc.Net.Client</c> reads a message as a whole. But protobuf's fields can be cut apart into several messages of the same
/// type, so this reads the body first, and leaves only the last part to that library.</remarks>
internal sealed class ResponseSplitting(HttpMessageHandler inner, int maxMessageBytes) : DelegatingHandler(inner)
{
    /// <summary>A response up to this size stays whole.</summary>
    private const int WholeBytes = 8 << 20;

    private const int PartBytes = 256 << 10;

    // The only way from a call to the HTTP request that it becomes.
    private static readonly AsyncLocal<Action<ReadOnlyMemory<byte>>?> s_take = new();

    /// <summary>Sets who takes the parts of the calls that this thread starts next; null for nobody.</summary>
    public static void SendPartsTo(Action<ReadOnlyMemory<byte>>? take) => s_take.Value = take;

    /// <summary>Throws what the taker of the parts has thrown, if that is why the call has failed.</summary>
    public static void ThrowIfFromTaker(Exception? cause) => (cause as TakerException)?.Thrown.Throw();

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        s_take.Value is { } take ? SendAsync(request, take, cancellationToken) : base.SendAsync(request, cancellationToken);

    private async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, Action<ReadOnlyMemory<byte>> take, CancellationToken cancellationToken)
    {
        HttpResponseMessage response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        if (!response.IsSuccessStatusCode
            || response.Content.Headers.ContentType?.MediaType?.StartsWith("application/grpc", StringComparison.OrdinalIgnoreCase) != true)
        {
            return response;
        }
        using HttpContent whole = response.Content;
        Stream body = await whole.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        response.Content = new ReadOnlyMemoryContent(await SplitAsync(body, take, cancellationToken).ConfigureAwait(false));
        response.Content.Headers.ContentType = whole.Headers.ContentType;
        return response;
    }

    /// <returns>The last part with its prefix. Nothing if the body ends early, so that the call fails with the server's status.</returns>
    private async Task<ReadOnlyMemory<byte>> SplitAsync(Stream body, Action<ReadOnlyMemory<byte>> take, CancellationToken cancellationToken)
    {
        byte[] buffer = new byte[FramePrefix.Size];
        if (!await FillAsync(buffer).ConfigureAwait(false) || !FramePrefix.TryRead(new(buffer), out FramePrefix prefix))
            return default;
        if (prefix.MessageBytes > maxMessageBytes)
            return buffer; // The library rejects it for its prefix alone.
        int left = (int)prefix.MessageBytes, held = 0;
        buffer = new byte[FramePrefix.Size + (prefix.Format == 0 && left > WholeBytes ? PartBytes : left)];
        while (true)
        {
            Memory<byte> fields = buffer.AsMemory(FramePrefix.Size);
            int wanted = Math.Min(left, fields.Length - held);
            if (!await FillAsync(fields.Slice(held, wanted)).ConfigureAwait(false))
                return default;
            (held, left) = (held + wanted, left - wanted);
            if (left == 0)
                break;
            int part = MeasureWholeFields(fields.Span);
            if (part == 0)
                Array.Resize(ref buffer, buffer.Length + Math.Min(left, held));
            else
                HandOver(fields[..part], take);
            fields[part..].CopyTo(fields);
            held -= part;
        }
        await body.CopyToAsync(Stream.Null, cancellationToken).ConfigureAwait(false); // The trailers follow the body.
        FramePrefix.Write(buffer, held);
        buffer[0] = prefix.Format;
        return buffer.AsMemory(0, FramePrefix.Size + held);

        async ValueTask<bool> FillAsync(Memory<byte> room) => room.Length
            == await body.ReadAtLeastAsync(room, room.Length, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false);
    }

    /// <returns>The length of the fields that lie entirely within these bytes.</returns>
    private static int MeasureWholeFields(ReadOnlySpan<byte> bytes)
    {
        const int TwoVarintsBytes = 20;
        int end = 0;
        while (bytes.Length - end >= TwoVarintsBytes)
        {
            var field = new WireReader(bytes[end..]);
            field.TryReadTag(out _, out WireType type);
            ulong content = 0;
            if (type == WireType.LengthDelimited)
                content = field.ReadPackedVarint();
            else
                field.Skip(type);
            if (content > (ulong)(bytes.Length - end - field.Position))
                break;
            end += field.Position + (int)content;
        }
        return end;
    }

    private static void HandOver(ReadOnlyMemory<byte> part, Action<ReadOnlyMemory<byte>> take)
    {
        try
        {
            take(part);
        }
        catch (Exception failure)
        {
            throw new TakerException(ExceptionDispatchInfo.Capture(failure));
        }
    }

    /// <summary>Keeps an error of the taker, such as a full disk, from being mistaken for a broken connection.</summary>
    private sealed class TakerException(ExceptionDispatchInfo thrown) : Exception(thrown.SourceException.Message)
    {
        public ExceptionDispatchInfo Thrown { get; } = thrown;
    }
}
