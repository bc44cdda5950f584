using System.Collections.Concurrent;
using Etcd.Client.Connections;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Etcd.Client.Extensions;

/// <summary>Checks that a quorum responds, and that the user has a permission for the client's keys and for each service's.</summary>
/// <param name="client">Its members are asked, one after the other until one answers.</param>
/// <param name="timeout">For each call. Null: 5 s.</param>
internal sealed class EtcdHealthCheck(EtcdClient client, TimeSpan? timeout = null, IEnumerable<UsedPrefix>? services = null) : IHealthCheck
{
    private const string Fix = "grant one, or set prefix= in the connection string to the prefix that the user has";

    // With a time limit of the call, not of a token, the exception says what the call waited for.
    private readonly CallOptions _options = Calls.Repeatable with { Timeout = timeout ?? TimeSpan.FromSeconds(5) };
    private readonly UsedPrefix[] _used = [new("the client", ""), .. services ?? []];

    // By prefix, a key that the user may read. Asking for permissions takes entries in the log of Go's etcd, and reading a key does not.
    private readonly ConcurrentDictionary<string, ByteString> _allowedKeys = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        HealthStatus failure = context.Registration?.FailureStatus ?? HealthStatus.Unhealthy;
        try
        {
            OwnPermissions? own = null;
            foreach (UsedPrefix used in _used)
            {
                string prefix = client.Prefix + used.Prefix;
                if (await MayReadAsync(prefix, cancellationToken).ConfigureAwait(false))
                    continue;
                string keys = prefix.Length == 0 ? "any key" : $"the prefix \"{prefix}\", which {used.Service} uses";
                own ??= await OwnPermissions.ReadAsync(client, _options, cancellationToken).ConfigureAwait(false);
                if (own is null)
                    return HealthCheckResult.Degraded($"etcd denied a read, and the user may have no permission for {keys}");
                if (own.FindKey(ByteString.CopyFromUtf8(prefix)) is { } allowed)
                    _allowedKeys[prefix] = allowed;
                else if (prefix.Length > 0 || !own.IsMonitor)
                    return new HealthCheckResult(failure, $"etcd's user \"{own.User}\" has no permission for {keys}; {Fix}");
            }
            return HealthCheckResult.Healthy();
        }
        catch (EtcdClientException problem)
        {
            return new HealthCheckResult(failure, problem.Message, problem);
        }
    }

    /// <summary>Reads a key with the prefix through a quorum, as <c>etcdctl endpoint health</c> does.</summary>
    private async Task<bool> MayReadAsync(string prefix, CancellationToken cancellationToken)
    {
        ByteString key = _allowedKeys.GetValueOrDefault(prefix) ?? ByteString.CopyFromUtf8(prefix + "health");
        try
        {
            await client.Invoker.SendAsync(KvMethods.Range, new RangeRequest { Key = key, CountOnly = true }, _options, cancellationToken)
                .ConfigureAwait(false);
            return true;
        }
        catch (EtcdClientException problem) when (problem.Is(EtcdError.PermissionDenied))
        {
            return false;
        }
    }
}
