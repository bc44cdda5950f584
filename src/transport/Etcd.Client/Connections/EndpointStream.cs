using Etcd.Grpc;
using Etcd.Grpc.Client;
using Google.Protobuf;

namespace Etcd.Client.Connections;

/// <summary>A stream whose errors name the member at its other end.</summary>
/// <remarks>Some servers, such as one that speaks another protocol, accept the connection and fail the first read. The pool learns of it here,
/// so that the next attempt goes to another member.</remarks>
internal sealed class EndpointStream<TRequest, TResponse>(IStreamCall<TRequest, TResponse> stream, Endpoint endpoint, EndpointPool pool)
    : IStreamCall<TRequest, TResponse>, IMemberStream
    where TRequest : IMessage
    where TResponse : class, IMessage<TResponse>
{
    private int _isDisposed;

    public bool HasBetterMember => endpoint.IsAvoided && !pool.AreAllAvoided;

    public async ValueTask WriteAsync(TRequest message, CancellationToken cancellationToken)
    {
        try
        {
            endpoint.Silence.ExpectResponse();
            await stream.WriteAsync(message, cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException problem)
        {
            problem.Endpoint ??= endpoint.Text;
            throw;
        }
        catch (NoConnectionException problem)
        {
            throw Unreachable(problem);
        }
    }

    public ValueTask CompleteWritesAsync() => stream.CompleteWritesAsync();

    public async ValueTask<TResponse?> ReadAsync(CancellationToken cancellationToken)
    {
        try
        {
            TResponse? response = await stream.ReadAsync(cancellationToken).ConfigureAwait(false);
            endpoint.Silence.ReportResponse();
            await pool.Cluster.CheckAsync(endpoint, response, cancellationToken).ConfigureAwait(false);
            return response;
        }
        catch (RpcException problem)
        {
            endpoint.ReportError(problem.Status.Code);
            endpoint.Log?.ReportError(problem);
            problem.Endpoint ??= endpoint.Text;
            throw;
        }
        catch (NoConnectionException problem)
        {
            throw Unreachable(problem);
        }
    }

    public ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 0)
            endpoint.Silence.CallEnded();
        return stream.DisposeAsync();
    }

    /// <summary>The inner exception tells callers that another attempt is of no use, so it is there only if no other member can be reached.</summary>
    private RpcException Unreachable(NoConnectionException problem)
    {
        endpoint.ReportUnreachable(problem);
        return pool.IsHopeless && pool.Problem() is { } reason
            ? new RpcException(problem.Status, reason)
            : new RpcException(problem.Status, problem) { Endpoint = endpoint.Text };
    }
}
