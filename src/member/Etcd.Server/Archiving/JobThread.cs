using Etcd.Foundation.Threading;

namespace Etcd.Server.Archiving;

/// <summary>A loop on which asynchronous jobs run and continue. They need no locks between them, and may compute or wait for the disk for
/// long without taking one of the pool's few threads.</summary>
internal sealed class JobThread : SynchronizationContext
{
    private readonly IOwnerLoop _loop;
    private readonly BatchQueue<(SendOrPostCallback Work, object? State)> _posted;

    public JobThread(IExecutor executor, string name, Action<Exception> failed)
    {
        _loop = executor.NewLoop(name, failed);
        _posted = new(_loop.Wake);
    }

    /// <summary>Once. The loop ends with the job.</summary>
    public Task RunAsync(Func<Task> job)
    {
        var ended = new TaskCompletionSource();
        Post(_ => _ = RunToEndAsync(job, ended), null);
        _loop.Start(Step);
        return ended.Task;
    }

    public override void Post(SendOrPostCallback d, object? state) => _posted.Add((d, state));

    private async Task RunToEndAsync(Func<Task> job, TaskCompletionSource ended)
    {
        Task running = job();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        _posted.Close();
        _loop.Stop();
        ended.SetFromTask(running);
    }

    private void Step()
    {
        SynchronizationContext? outer = Current;
        SetSynchronizationContext(this);
        try
        {
            // A copy: a job that ends stops the loop, which may run one more step inside this one.
            foreach ((SendOrPostCallback work, object? state) in _posted.TakeAll().ToArray())
                work(state);
        }
        finally
        {
            SetSynchronizationContext(outer);
        }
    }
}
