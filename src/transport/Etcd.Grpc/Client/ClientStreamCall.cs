using Etcd.Protocol.Errors;
using Google.Protobuf;
using Core = Grpc.Core;

namespace Etcd.Grpc.Client;

/// <summary>An open stream of <c>Grpc.Net.Client</c>.</summary>
internal sealed class ClientStreamCall<TRequest, TResponse>(
    GrpcChannel channel, Core.AsyncDuplexStreamingCall<IMessage, TResponse> call, Core.CallOptions options)
    : IStreamCall<TRequest, TResponse>
    where TRequest : IMessage
    where TResponse : class, IMessage<TResponse>
{
    public async ValueTask WriteAsync(TRequest message, CancellationToken cancellationToken)
    {
        try
        {
            await call.RequestStream.WriteAsync(message, cancellationToken).ConfigureAwait(false);
        }
        catch (Core.RpcException problem)
        {
            CancellationToken cancelled = CancelledOf(cancellationToken);
            Exception translated = channel.Translate(problem, message, options.Deadline, cancelled);
            // The reader gets the server's refusal. The writer only sees that its stream has ended.
            bool hasEnded = problem.Status.DebugException is null or OperationCanceledException && !cancelled.IsCancellationRequested;
            if (!hasEnded || translated is RpcException { Status.Code: StatusCode.ResourceExhausted or StatusCode.DeadlineExceeded })
                throw translated;
        }
        catch (Exception problem) when (IsOfTransport(problem))
        {
            throw Broken(problem, cancellationToken);
        }
        catch (InvalidOperationException)
        {
            // The call had ended before.
        }
    }

    public async ValueTask CompleteWritesAsync()
    {
        try
        {
            await call.RequestStream.CompleteAsync().ConfigureAwait(false);
        }
        catch (Exception problem) when (problem is Core.RpcException or InvalidOperationException || IsOfTransport(problem))
        {
            // The call is over; the next read throws the reason.
        }
    }

    public async ValueTask<TResponse?> ReadAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await call.ResponseStream.MoveNext(cancellationToken).ConfigureAwait(false) ? call.ResponseStream.Current : null;
        }
        catch (Core.RpcException problem)
        {
            throw channel.Translate(problem, request: null, options.Deadline, CancelledOf(cancellationToken));
        }
        catch (Exception problem) when (IsOfTransport(problem))
        {
            throw Broken(problem, cancellationToken);
        }
    }

    public ValueTask DisposeAsync()
    {
        call.Dispose();
        return ValueTask.CompletedTask;
    }

    // Grpc.Net.Client passes these on unchanged if the connection breaks before the call has a status.
    private static bool IsOfTransport(Exception problem) => problem is IOException or HttpRequestException or OperationCanceledException;

    private Exception Broken(Exception problem, CancellationToken cancellationToken) => channel.Translate(
        new Core.RpcException(new Core.Status(Core.StatusCode.Unavailable, problem.Message, problem)), request: null, options.Deadline, CancelledOf(cancellationToken));

    private CancellationToken CancelledOf(CancellationToken cancellationToken) =>
        cancellationToken.IsCancellationRequested ? cancellationToken : options.CancellationToken;
}
