using Etcd.Grpc.Client;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Space;
using Google.Protobuf;

namespace Etcd.Client.Connections;

/// <summary>Adds <see cref="EtcdClientOptions.Prefix"/> to the keys of each request, and removes it from those of each response.</summary>
/// <remarks>It sends copies, because the caller may use a request again.</remarks>
internal sealed class PrefixedConnection(IConnection inner, KeySpace keys) : IConnection
{
    public IReadOnlyList<string> Endpoints => inner.Endpoints;

    public IReadOnlyList<string> FailingEndpoints => inner.FailingEndpoints;

    public TimeSpan? RequestTimeout => inner.RequestTimeout;

    public bool HasCredentials => inner.HasCredentials;

    public string? Token => inner.Token;

    public (ulong ClusterId, long HighestRevision) Seen => inner.Seen;

    public long FailedOpenings => inner.FailedOpenings;

    public IConnection WithoutPrefix => inner;

    public IConnection For(string endpoint) => new PrefixedConnection(inner.For(endpoint), keys);

    public string? NameKeys(IMessage request) => inner.NameKeys(Enter(request));

    public void ReplaceEndpoints(IReadOnlyList<string> endpoints) => inner.ReplaceEndpoints(endpoints);

    public Task EnsureTokenAsync(CancellationToken cancellationToken) => inner.EnsureTokenAsync(cancellationToken);

    public Task RenewTokenAsync(string? stale, CancellationToken cancellationToken) => inner.RenewTokenAsync(stale, cancellationToken);

    public async Task<TResponse> UnaryAsync<TRequest, TResponse>(
        GrpcMethod<TRequest, TResponse> method, TRequest request, CallOptions options, CancellationToken cancellationToken)
        where TRequest : IMessage
        where TResponse : class, IMessage<TResponse>
    {
        TResponse response = await inner.UnaryAsync(method, (TRequest)Enter(request), options, cancellationToken).ConfigureAwait(false);
        Leave(response);
        return response;
    }

    public async Task<IStreamCall<TRequest, TResponse>> OpenStreamAsync<TRequest, TResponse>(
        GrpcMethod<TRequest, TResponse> method, CallOptions options, CancellationToken cancellationToken)
        where TRequest : IMessage
        where TResponse : class, IMessage<TResponse> =>
        new PrefixedStream<TRequest, TResponse>(
            await inner.OpenStreamAsync(method, options, cancellationToken).ConfigureAwait(false), this);

    public void Dispose() => inner.Dispose();

    private static T Change<T>(T request, Action<T> change)
        where T : IDeepCloneable<T>
    {
        T copy = request.Clone();
        change(copy);
        return copy;
    }

    private IMessage Enter(IMessage request) => request switch
    {
        RangeRequest range => Change(range, keys.Enter),
        PutRequest put => Change(put, keys.Enter),
        DeleteRangeRequest delete => Change(delete, keys.Enter),
        TxnRequest txn => Change(txn, keys.Enter),
        WatchRequest { CreateRequest: { } create } => new WatchRequest { CreateRequest = Change(create, keys.Enter) },
        UsageRequest usage => new UsageRequest(usage) { Prefix = keys.Inner(usage.Prefix) },
        _ => request,
    };

    private void Leave(IMessage? response)
    {
        switch (response)
        {
            case RangeResponse range: keys.Leave(range); break;
            case RangeStreamResponse { RangeResponse: { } part }: keys.Leave(part); break;
            case PutResponse put: keys.Leave(put); break;
            case DeleteRangeResponse delete: keys.Leave(delete); break;
            case TxnResponse txn: keys.Leave(txn); break;
            case WatchResponse watch: keys.Leave(watch); break;
            case LeaseTimeToLiveResponse lease: keys.Leave(lease); break;
        }
    }

    private sealed class PrefixedStream<TRequest, TResponse>(IStreamCall<TRequest, TResponse> stream, PrefixedConnection connection)
        : IStreamCall<TRequest, TResponse>, IMemberStream
        where TRequest : IMessage
        where TResponse : class, IMessage<TResponse>
    {
        public bool HasBetterMember => stream is IMemberStream { HasBetterMember: true };

        public ValueTask WriteAsync(TRequest message, CancellationToken cancellationToken) =>
            stream.WriteAsync((TRequest)connection.Enter(message), cancellationToken);

        public ValueTask CompleteWritesAsync() => stream.CompleteWritesAsync();

        public async ValueTask<TResponse?> ReadAsync(CancellationToken cancellationToken)
        {
            TResponse? response = await stream.ReadAsync(cancellationToken).ConfigureAwait(false);
            connection.Leave(response);
            return response;
        }

        public ValueTask DisposeAsync() => stream.DisposeAsync();
    }
}
