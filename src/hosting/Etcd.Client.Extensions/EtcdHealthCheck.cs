using Etcd.Client.Connections;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Etcd.Client.Extensions;

/// <summary>Reads a key through a quorum of the cluster, as <c>etcdctl endpoint health</c> does.</summary>
/// <param name="client">Its members are asked, one after the other until one answers.</param>
/// <param name="timeout">Null: 5 s.</param>
internal sealed class EtcdHealthCheck(EtcdClient client, TimeSpan? timeout = null) : IHealthCheck
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);
    private static readonly RangeRequest s_read = new() { Key = ByteString.CopyFromUtf8("health") };

    /// <inheritdoc/>
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            // With a time limit of the call, not of a token, the exception says what the call waited for.
            await client.Invoker.SendAsync(
                KvMethods.Range, s_read, Calls.Repeatable with { Timeout = timeout ?? s_patience },
                cancellationToken).ConfigureAwait(false);
            return HealthCheckResult.Healthy();
        }
        catch (EtcdClientException problem) when (problem.Is(EtcdError.PermissionDenied))
        {
            return HealthCheckResult.Healthy(); // The cluster has agreed on it.
        }
        catch (EtcdClientException problem)
        {
            return new HealthCheckResult(context.Registration?.FailureStatus ?? HealthStatus.Unhealthy, problem.Message, problem);
        }
    }
}
