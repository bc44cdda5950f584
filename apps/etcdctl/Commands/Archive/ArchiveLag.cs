using Etcd.Cli;

namespace Etcdctl.Commands.Archive;

/// <summary>Waits briefly for a moment that the cluster has passed, and the archive has not reached yet.</summary>
internal static class ArchiveLag
{
    /// <summary>An idle cluster writes to its archive every ten seconds.</summary>
    private const int MostSecondsBehind = 12;

    /// <param name="isBehind">Looks at the archive, and is told whether it has looked before.</param>
    public static async Task WaitAsync(ProgressLine progress, Func<bool, Task<bool>> isBehind, CancellationToken cancellationToken)
    {
        for (int seconds = 0; await isBehind(seconds > 0) && seconds < MostSecondsBehind; seconds++)
        {
            progress.Show(static () => "waiting for the archive to reach that moment");
            await Task.Delay(TimeSpan.FromSeconds(1), cancellationToken);
        }
    }
}
