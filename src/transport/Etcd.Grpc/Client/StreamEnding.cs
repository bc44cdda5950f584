using Google.Protobuf;

namespace Etcd.Grpc.Client;

/// <summary>Ends a stream that has done its work without cancelling it. Go's etcd counts a cancelled LeaseKeepAlive as
/// <c>Unavailable</c>, and the usual alerts take that for a failed request.</summary>
public static class StreamEnding
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    /// <summary>Sends one request, and returns the first response. The stream is then closed in the background, and disposed.</summary>
    /// <remarks>Compat: the client's half stays open until the response, because Go's gRPC proxy drops a renewal when
    /// that half ends.</remarks>
    /// <returns>Null if the stream ended with OK and no response.</returns>
    /// <exception cref="RpcException">It ended with another status.</exception>
    public static async Task<TResponse?> ExchangeOnceAsync<TRequest, TResponse>(
        this IStreamCall<TRequest, TResponse> stream, TRequest request, CancellationToken cancellationToken)
        where TRequest : IMessage
        where TResponse : class, IMessage<TResponse>
    {
        TResponse? response = null;
        try
        {
            try
            {
                await stream.WriteAsync(request, cancellationToken).ConfigureAwait(false);
            }
            catch (RpcException)
            {
                // The next read returns the server's reason.
            }
            return response = await stream.ReadAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            if (response is null)
                await stream.DisposeAsync().ConfigureAwait(false);
            else
                _ = CloseAsync(stream);
        }
    }

    private static async Task CloseAsync<TRequest, TResponse>(IStreamCall<TRequest, TResponse> stream)
        where TRequest : IMessage
        where TResponse : class, IMessage<TResponse>
    {
        await using var closing = stream.ConfigureAwait(false);
        using var limit = new CancellationTokenSource(s_patience);
        try
        {
            await stream.CompleteWritesAsync().ConfigureAwait(false);
            await stream.ReadAsync(limit.Token).ConfigureAwait(false);
        }
        catch (Exception problem)
            when (problem is RpcException or NoConnectionException or OperationCanceledException or ObjectDisposedException)
        {
            // The caller has its response.
        }
    }
}
