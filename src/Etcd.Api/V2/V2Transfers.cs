using System.Buffers;
using System.IO.Pipelines;
using Etcd.Foundation.Threading;
using Etcd.Http;
using Etcd.Protocol.Errors;
using Etcd.Store.V2;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.V2;

/// <summary>Bodies and answers of the v2 API, which are in memory as a whole. Large ones wait for their turn (docs/limits.md#memory).</summary>
internal sealed class V2Transfers(ApiOptions options, TimeProvider clock)
{
    private readonly RequestLine _bodies = new(options.MaxLargeJsonBytes, options.MaxWaitingJsonRequests);
    private readonly MemoryLine _answers = new(options.MaxLargeJsonBytes);

    /// <exception cref="OperationCanceledException">The client has left or is cut off.</exception>
    /// <exception cref="V2StoreException">Too many wait.</exception>
    public async ValueTask<V2Body> ReceiveAsync(HttpContext context, int maxBytes)
    {
        (PipeReader input, long? length) = (context.Request.BodyReader, context.Request.ContentLength);
        MemoryTurn turn = MemoryTurn.None;
        try
        {
            if (!MemoryLine.IsLarge(length ?? 0) && await ReceiveSmallAsync(input, context.RequestAborted) is { } small)
                return small;
            turn = await _bodies.TakeTurnAsync(context.Request, Math.Min(length ?? maxBytes, maxBytes), context.RequestAborted)
                ?? throw new V2StoreException(new V2Error(V2ErrorCode.RaftInternal, EtcdError.TooManyLargeRequests.Message, Index: 0));
            var body = new ArrayBufferWriter<byte>();
            bool isWhole = await WaitForClientAsync(context, turn, token => CollectAsync(input, body, maxBytes, token));
            return new V2Body(body.WrittenMemory, IsTooLarge: !isWhole, turn);
        }
        catch (BadHttpRequestException refused) when (refused.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            return new V2Body(default, IsTooLarge: true, turn);
        }
        catch
        {
            turn.Dispose();
            throw;
        }
    }

    /// <summary>Before an answer is made.</summary>
    public ValueTask<MemoryTurn> TakeAnswerTurnAsync(HttpContext context, long answerBytes) => _answers.TakeTurnAsync(answerBytes, context.RequestAborted);

    /// <summary>Right before an answer is written.</summary>
    public static ValueTask WaitForBuffersAsync(HttpContext context) => context.Features.Get<ClientConnection>()?.WaitForBuffersAsync() ?? default;

    /// <summary>Waits until what was written has left our memory.</summary>
    /// <exception cref="OperationCanceledException">The client has left or is cut off.</exception>
    public ValueTask<FlushResult> SendAsync(HttpContext context, MemoryTurn turn) => WaitForClientAsync(context, turn, context.Response.BodyWriter.FlushAsync);

    /// <summary>Leaves the body with its connection, where its memory counts, until it is whole and has its turn.</summary>
    /// <returns>Null if it is large.</returns>
    private async ValueTask<V2Body?> ReceiveSmallAsync(PipeReader input, CancellationToken cancellationToken)
    {
        while (true)
        {
            ReadResult read = await input.ReadAsync(cancellationToken);
            if (MemoryLine.IsLarge(read.Buffer.Length))
            {
                input.AdvanceTo(read.Buffer.Start, read.Buffer.GetPosition(MemoryLine.SmallBytes));
                return null;
            }
            if (!read.IsCompleted)
            {
                input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                continue;
            }
            try
            {
                MemoryTurn turn = await _bodies.TakeSmallTurnAsync(read.Buffer.Length, cancellationToken);
                return new V2Body(read.Buffer.ToArray(), IsTooLarge: false, turn);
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

    private async ValueTask<T> WaitForClientAsync<T>(HttpContext context, MemoryTurn turn, Func<CancellationToken, ValueTask<T>> transfer)
    {
        try
        {
            return await turn.WaitForClientAsync(transfer, clock, context.RequestAborted);
        }
        catch (OperationCanceledException)
        {
            context.Abort();
            throw;
        }
    }
}

/// <summary>The body of a request; the default is an empty one.</summary>
internal readonly record struct V2Body(ReadOnlyMemory<byte> Bytes, bool IsTooLarge, MemoryTurn? Turn) : IDisposable
{
    public void Dispose() => Turn?.Dispose();
}
