using System.Runtime.CompilerServices;
using Google.Protobuf;
using Core = Grpc.Core;

namespace Etcd.Grpc.Client;

/// <summary>A unary call that has been started. Await <see cref="Ended"/>, then call <see cref="Finish"/>.</summary>
/// <remarks>Two steps, so that translating its errors needs no task of its own.</remarks>
public readonly struct UnaryCall<TResponse>
{
    private readonly GrpcChannel _channel;
    private readonly Core.AsyncUnaryCall<TResponse> _call;
    private readonly IMessage _request;
    private readonly DateTime? _deadline;

    internal UnaryCall(GrpcChannel channel, Core.AsyncUnaryCall<TResponse> call, IMessage request, DateTime? deadline) =>
        (_channel, _call, _request, _deadline) = (channel, call, request, deadline);

    /// <summary>Never throws.</summary>
    public ConfiguredTaskAwaitable Ended => ((Task)_call.ResponseAsync).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Returns the response, or throws as <see cref="ICallInvoker.UnaryAsync"/> does.</summary>
    /// <param name="cancellationToken">The token that the call was started with.</param>
    public TResponse Finish(CancellationToken cancellationToken)
    {
        try
        {
            using (_call)
                return _call.GetAwaiter().GetResult();
        }
        catch (Core.RpcException problem)
        {
            ResponseSplitting.ThrowIfFromTaker(problem.Status.DebugException);
            throw _channel.Translate(problem, _request, _deadline, cancellationToken);
        }
    }
}
