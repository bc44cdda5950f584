using Etcd.Client.Connections;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;

namespace Etcd.Client;

/// <summary>Ends work that the cluster does not respond to. The client takes a cancellation token for the caller's time limit, but
/// callers of .NET's interfaces pass tokens that may never be cancelled, such as that of a web request.</summary>
internal static class TimeLimit
{
    private static readonly TimeSpan s_default = TimeSpan.FromSeconds(10);

    /// <summary>Ten seconds, or longer if the client's <see cref="EtcdClientOptions.RequestTimeout"/> is.</summary>
    public static TimeSpan Of(EtcdClient client) =>
        (client.Invoker as IConnection)?.RequestTimeout is { } own && own > s_default ? own : s_default;

    /// <exception cref="EtcdClientException">The time is over.</exception>
    public static async Task<T> RunAsync<T>(EtcdClient client, Func<CancellationToken, Task<T>> work, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(CallLimit.ForTimer(Of(client)));
        try
        {
            return await work(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException problem)
        {
            cancellationToken.ThrowIfCancellationRequested();
            IReadOnlyList<string> members =
                client.Invoker is IConnection { FailingEndpoints: [_, ..] failing } ? failing : client.Endpoints;
            string text = $"context deadline exceeded: no response from {string.Join(", ", members)} in {Of(client).TotalSeconds} s";
            throw new EtcdClientException(new GrpcStatus(StatusCode.DeadlineExceeded, text), problem);
        }
    }
}
