using System.Buffers;
using System.IO.Pipelines;
using Etcd.Api.Pipeline;
using Etcd.Grpc.Server;
using Etcd.Http.Http2.Streams;
using Etcd.Protocol.Errors;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.V2;

/// <summary>The body of a request of the v2 API, which is in memory as a whole; the default is an empty one.</summary>
internal readonly record struct V2Body(ReadOnlyMemory<byte> Bytes, bool IsTooLarge)
{
    /// <summary>As bytes, decoded, as text and in the log.</summary>
    private const int Copies = 8;

    /// <summary>Reserves memory for the body, and reads it.</summary>
    /// <exception cref="V2StoreException">Too many wait, or the client stalled while others did.</exception>
    public static async ValueTask<V2Body> ReceiveAsync(HttpContext context, int maxBytes)
    {
        (PipeReader input, long? length, CallMemory memory) = (context.Request.BodyReader, context.Request.ContentLength, HttpCall.Of(context).Memory);
        try
        {
            if ((length ?? 0) <= CallMemory.SmallBodyBytes && await ReceiveSmallAsync(input, memory, context.RequestAborted) is { } small)
                return small;
            var body = new ArrayBufferWriter<byte>();
            bool isWhole = await memory.ReceiveAsync(
                Math.Min(length ?? maxBytes, maxBytes), Copies, Http2Stream.Of(context.Request), token => CollectAsync(input, body, maxBytes, token));
            return new V2Body(body.WrittenMemory, IsTooLarge: !isWhole);
        }
        catch (BadHttpRequestException refused) when (refused.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            return new V2Body(default, IsTooLarge: true);
        }
        catch (EtcdException rejection)
        {
            throw new V2StoreException(KeyCalls.ErrorOf(rejection));
        }
    }

    /// <summary>Leaves the body with its connection, where its memory counts, until it is whole and has memory of its own.</summary>
    /// <returns>Null if it is large.</returns>
    private static async ValueTask<V2Body?> ReceiveSmallAsync(PipeReader input, CallMemory memory, CancellationToken cancellationToken)
    {
        while (true)
        {
            ReadResult read = await input.ReadAsync(cancellationToken);
            if (read.Buffer.Length > CallMemory.SmallBodyBytes)
            {
                input.AdvanceTo(read.Buffer.Start, read.Buffer.GetPosition(CallMemory.SmallBodyBytes));
                return null;
            }
            if (!read.IsCompleted)
            {
                input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                continue;
            }
            try
            {
                await memory.ReserveAsync(read.Buffer.Length > CallMemory.TinyBytes ? Copies * read.Buffer.Length : 0);
                return new V2Body(read.Buffer.ToArray(), IsTooLarge: false);
            }
            finally
            {
                input.AdvanceTo(read.Buffer.End);
            }
        }
    }

    /// <returns>False if the body is longer.</returns>
    private static async ValueTask<bool> CollectAsync(PipeReader input, ArrayBufferWriter<byte> body, int maxBytes, CancellationToken cancellationToken)
    {
        while (true)
        {
            ReadResult read = await input.ReadAsync(cancellationToken);
            if (body.WrittenCount + read.Buffer.Length > maxBytes)
            {
                input.AdvanceTo(read.Buffer.Start);
                return false;
            }
            foreach (ReadOnlyMemory<byte> segment in read.Buffer)
                body.Write(segment.Span);
            input.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted)
                return true;
        }
    }
}
