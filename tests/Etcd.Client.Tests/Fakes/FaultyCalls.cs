using System.Collections.Concurrent;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Etcd.Client.Tests.Fakes;

/// <summary>Lets a test delay or fail the next unary calls.</summary>
internal sealed class FaultyCalls : Interceptor
{
    private readonly ConcurrentQueue<Func<Func<Task>, Task>> _next = new();

    public static RpcException Broken => new(new Status(StatusCode.Unavailable, "the connection broke"));

    /// <param name="fault">Gets a function that sends the request. It calls that, or throws, or both.</param>
    public void OnNext(Func<Func<Task>, Task> fault) => _next.Enqueue(fault);

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request, ClientInterceptorContext<TRequest, TResponse> context, AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
    {
        if (!_next.TryDequeue(out Func<Func<Task>, Task>? fault))
            return continuation(request, context);
        return new(RunAsync(), Task.FromResult(Metadata.Empty), static () => Status.DefaultSuccess, static () => Metadata.Empty, static () => { });

        async Task<TResponse> RunAsync()
        {
            TResponse? response = null;
            await fault(async () => response = await continuation(request, context));
            return response!;
        }
    }
}
