using Etcd.Client.Connections;
using Etcd.Protocol.Errors;

namespace Etcd.Client;

/// <summary>Removes leases that are no longer needed. It never fails, because a lease that stays expires by itself.</summary>
internal static class LeaseCleanup
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);

    /// <param name="cleanup">Repeated after temporary errors, for up to a minute.</param>
    public static async Task RunAsync(Func<CancellationToken, Task> cleanup)
    {
        using var limit = new CancellationTokenSource(s_limit);
        try
        {
            while (true)
            {
                try
                {
                    await cleanup(limit.Token).ConfigureAwait(false);
                    return;
                }
                catch (EtcdClientException problem) when (MayPass(problem))
                {
                    await Task.Delay(s_pause, limit.Token).ConfigureAwait(false);
                }
            }
        }
        catch (Exception problem) when (problem is EtcdClientException or OperationCanceledException or ObjectDisposedException)
        {
            // The lease is gone already, or cannot be reached.
        }
    }

    private static bool MayPass(EtcdClientException problem) =>
        (RetryPolicy.IsTemporary(problem.Code) && !problem.IsLasting) || problem.Is(EtcdError.TooManyRequests)
        || TokenSource.IsAboutToken(problem.Description) || ClusterIdCheck.IsMismatch(problem);
}
