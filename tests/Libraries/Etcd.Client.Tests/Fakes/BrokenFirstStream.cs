using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Etcd.Client.Tests.Fakes;

/// <summary>Fails the first stream with the bare exceptions of a connection that is reset during its handshake.</summary>
internal sealed class BrokenFirstStream : Interceptor
{
    private int _streams;

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        ClientInterceptorContext<TRequest, TResponse> context, AsyncDuplexStreamingCallContinuation<TRequest, TResponse> continuation) =>
        Interlocked.Increment(ref _streams) > 1
            ? continuation(context)
            : new(new Reset<TRequest>(), new Reset<TResponse>(), Task.FromResult(Metadata.Empty), static () => Status.DefaultCancelled, static () => Metadata.Empty, static () => { });

    private sealed class Reset<T> : IClientStreamWriter<T>, IAsyncStreamReader<T>
    {
        public WriteOptions? WriteOptions { get; set; }

        public T Current => throw new InvalidOperationException("nothing was read");

        public Task WriteAsync(T message) => FailAsync();

        public Task WriteAsync(T message, CancellationToken cancellationToken) => FailAsync();

        public Task CompleteAsync() => FailAsync();

        public Task<bool> MoveNext(CancellationToken cancellationToken) => FailAsync();

        private static Task<bool> FailAsync() => Task.FromException<bool>(new HttpIOException(HttpRequestError.InvalidResponse, "connection reset by peer"));
    }
}
