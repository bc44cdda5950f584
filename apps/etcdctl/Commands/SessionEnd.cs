using Etcd.Cli;
using Etcd.Client;

namespace Etcdctl.Commands;

/// <summary>Waits while a session is held, and ends it.</summary>
internal static class SessionEnd
{
    private const int Attempts = 4;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    /// <summary>Waits until the user interrupts or the session is lost.</summary>
    /// <returns>True if it was lost.</returns>
    public static async Task<bool> WaitAsync(Session session, CancellationToken interrupted)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(session.Lost, interrupted);
        try
        {
            await Task.Delay(Timeout.Infinite, end.Token);
        }
        catch (OperationCanceledException)
        {
            // The reason is checked below.
        }
        return !interrupted.IsCancellationRequested;
    }

    /// <summary>Releases a lock or a leadership. If the server does not answer, the lock ends with its lease, so there is no need to wait
    /// longer.</summary>
    public static async Task GiveUpAsync(Func<CancellationToken, Task> release)
    {
        // An attempt goes on in the background, and the next one asks another member.
        for (int attempt = 0; attempt < Attempts; attempt++)
        {
            using var limit = new CancellationTokenSource(s_patience / Attempts);
            try
            {
                await release(limit.Token);
                return;
            }
            catch (OperationCanceledException)
            {
                // That member may be frozen.
            }
        }
        throw new ExitException(ExitCode.Error, "the server did not answer; the lock or leadership ends when its lease expires");
    }
}
