using System.Collections.Concurrent;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Etcd.TestKit.Fakes;

/// <summary>Lets a test delay or fail the next unary calls.</summary>
public sealed class FaultyCalls : Interceptor
{
    private readonly ConcurrentQueue<Func<Func<Task>, Task>> _next = new();

    public static RpcException Broken => new(new Status(StatusCode.Unavailable, "the connection broke"));

    public ConcurrentQueue<object> Requests { get; } = new();

    /// <param name="fault">Gets a function that sends the request. It calls that, or throws, or both.</param>
    public void OnNext(Func<Func<Task>, Task> fault) => _next.Enqueue(fault);

    /// <summary>Lets some calls pass, and breaks the next one before or after the server has carried it out.</summary>
    /// <param name="caller">Is cancelled at that moment.</param>
    public void BreakCall(int callsBefore, bool isSent, CancellationTokenSource? caller)
    {
        for (int i = 0; i < callsBefore; i++)
            OnNext(static send => send());
        OnNext(async send =>
        {
            if (isSent)
                await send();
            if (caller is null)
                throw Broken;
            await caller.CancelAsync();
            throw new RpcException(Status.DefaultCancelled);
        });
    }

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request, ClientInterceptorContext<TRequest, TResponse> context, AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
    {
        Requests.Enqueue(request);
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
