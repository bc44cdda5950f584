using Etcd.Foundation.Logging;

namespace Etcd.Enrollment;

/// <summary>Runs a job at an interval. A run that fails does not end it: certificates would expire.</summary>
internal sealed class RepeatedJob(TimeSpan interval, Func<CancellationToken, Task> job, TimeProvider clock, Logger log)
{
    public async Task RunAsync(CancellationToken stopping)
    {
        while (true)
        {
            await Task.Delay(interval, clock, stopping);
            try
            {
                await job(stopping);
            }
            catch (Exception bug) when (!stopping.IsCancellationRequested)
            {
                log.Error("the check of the certificates failed", ("error", bug.ToString()));
            }
        }
    }
}
