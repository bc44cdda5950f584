using Etcd.TestKit.Processes;

namespace RoutineOperations;

/// <summary>The daily job of cron on the API server's machine. A run that fails is not repeated, and the next one may succeed.</summary>
internal sealed class RenewalJob : IAsyncDisposable
{
    private readonly PeriodicTimer _timer = new(TimeSpan.FromSeconds(10));
    private readonly Task _runs;

    public RenewalJob(Shell shell) => _runs = RunAsync(shell);

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _runs;
    }

    private async Task RunAsync(Shell shell)
    {
        while (await _timer.WaitForNextTickAsync())
            await shell.TryAsync(". ./kube/etcdctl.env && etcdctl client renew");
    }
}
