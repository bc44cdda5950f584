using Etcd.Client;
using Etcd.Protocol.Errors;

namespace Etcdctl.Commands.Archive;

/// <summary>A revert that stopped at a limit of <c>--limits-file</c> would leave the keys half back.</summary>
internal static class RateLimits
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);

    /// <summary>Repeats a call for as long as a limit rejects it. A rejected call has had no effect.</summary>
    public static async Task<T> WaitOutAsync<T>(Func<Task<T>> call, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await call();
            }
            catch (EtcdClientException problem) when (problem.Code == StatusCode.ResourceExhausted
                && problem.Message.Contains($"{EtcdError.TooManyRequests.Message}: the limit is", StringComparison.Ordinal))
            {
                await Task.Delay(s_pause, cancellationToken);
            }
        }
    }
}
