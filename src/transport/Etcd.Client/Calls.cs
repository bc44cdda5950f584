using System.Runtime.CompilerServices;
using Etcd.Client.Connections;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;
using Google.Protobuf;

namespace Etcd.Client;

/// <summary>How the services send calls: transport exceptions become <see cref="EtcdClientException"/>.</summary>
internal static class Calls
{
    public static readonly CallOptions Once = CallOptions.Default;
    public static readonly CallOptions Repeatable = new() { IsRepeatable = true };

    // A member without a leader fails such a call at once instead of letting it hang.
    private static readonly Metadata s_requireLeader = new() { { "hasleader", "true" } };

    public static readonly CallOptions RequireLeader = new() { Metadata = s_requireLeader };

    /// <summary>For a serializable read by a client that has one endpoint. The member serves it even if it has no quorum.</summary>
    public static readonly CallOptions OfThisMember = Repeatable with { Metadata = new Metadata { { GrpcHeaders.ThisMember, "true" } } };

    public static readonly CallOptions NeedsPassword = new() { Metadata = new Metadata { { GrpcHeaders.NeedsPassword, "true" } } };

    public static async Task<TResponse> SendAsync<TRequest, TResponse>(
        this ICallInvoker invoker, GrpcMethod<TRequest, TResponse> method, TRequest request, CallOptions options, CancellationToken cancellationToken)
        where TRequest : IMessage
        where TResponse : class, IMessage<TResponse>
    {
        try
        {
            return await invoker.UnaryAsync(method, request, options, cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException problem)
        {
            throw Translate(problem, invoker as IConnection, request);
        }
        catch (NoConnectionException problem)
        {
            throw new EtcdClientException(problem.Status, problem);
        }
    }

    /// <summary>One request, a stream of responses.</summary>
    public static async IAsyncEnumerable<TResponse> StreamAsync<TRequest, TResponse>(
        this IConnection connection, ICallInvoker invoker, GrpcMethod<TRequest, TResponse> method, TRequest request, CallOptions options,
        [EnumeratorCancellation] CancellationToken cancellationToken)
        where TRequest : IMessage
        where TResponse : class, IMessage<TResponse>
    {
        await TranslateAsync(connection.EnsureTokenAsync(cancellationToken)).ConfigureAwait(false);
        IStreamCall<TRequest, TResponse> call = await OpenAsync(
            invoker, method, options with { OpeningTimeout = connection.RequestTimeout }, cancellationToken).ConfigureAwait(false);
        await using var closing = call.ConfigureAwait(false);
        try
        {
            await call.WriteAsync(request, cancellationToken).ConfigureAwait(false);
            await call.CompleteWritesAsync().ConfigureAwait(false);
        }
        catch (RpcException)
        {
            // The server has already ended the call. The next read returns its reason.
        }
        while (await ReadAsync().ConfigureAwait(false) is { } response)
            yield return response;

        async ValueTask<TResponse?> ReadAsync()
        {
            try
            {
                return await call.ReadAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (RpcException problem)
            {
                throw Translate(problem, connection, request);
            }
        }
    }

    public static async Task<IStreamCall<TRequest, TResponse>> OpenAsync<TRequest, TResponse>(
        ICallInvoker invoker, GrpcMethod<TRequest, TResponse> method, CallOptions options, CancellationToken cancellationToken)
        where TRequest : IMessage
        where TResponse : class, IMessage<TResponse>
    {
        try
        {
            return await invoker.OpenStreamAsync(method, options, cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException problem)
        {
            throw new EtcdClientException(problem.Status, problem);
        }
        catch (NoConnectionException problem)
        {
            throw new EtcdClientException(problem.Status, problem);
        }
    }

    public static async Task TranslateAsync(Task call)
    {
        try
        {
            await call.ConfigureAwait(false);
        }
        catch (RpcException problem)
        {
            throw new EtcdClientException(problem.Status, problem);
        }
    }

    private static EtcdClientException Translate(RpcException problem, IConnection? connection, IMessage request) => new(
        problem.Status, problem,
        KnownErrors.Matches(problem.Status.Message, EtcdError.PermissionDenied) ? connection?.NameKeys(request) : null);
}
