using Etcd.Client;
using Etcd.Protocol.Errors;

namespace Etcdctl.Commands;

/// <summary>An extra call by which one of Go's commands finds out whether the cluster uses a feature of this server. It never makes the
/// command fail, and delays it by a second at most.</summary>
internal static class SideQuestion
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(1);

    /// <returns>False also if the server lacks the call; null if it does not respond in time or rejects the caller.</returns>
    public static async Task<bool?> AskAsync(Func<CancellationToken, Task<bool>> ask, CancellationToken interrupted)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(interrupted);
        limit.CancelAfter(s_limit);
        try
        {
            return await ask(limit.Token);
        }
        catch (EtcdClientException failure)
        {
            return failure.Code == StatusCode.Unimplemented ? false : null;
        }
        catch (OperationCanceledException) when (!interrupted.IsCancellationRequested)
        {
            return null;
        }
    }
}
