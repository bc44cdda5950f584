using System.Diagnostics;
using Etcd.Client;
using Xunit.Sdk;

namespace Consumers.Scenario;

/// <summary>Keeps one consumer at its job, and records its longest pause and its first failure.</summary>
internal sealed class Judge(Consumer consumer)
{
    private static readonly TimeSpan s_pauseLimit = TimeSpan.FromSeconds(90), s_interval = TimeSpan.FromMilliseconds(500);

    private int _jobs;

    public string Name => consumer.Name;

    /// <summary>The longest time that a job took, apart from the first, which waits for the program to start.</summary>
    public TimeSpan LongestPause { get; private set; }

    public (string Stage, string Reason)? Failure { get; private set; }

    /// <summary>Repeats the job during a step, and twice after it: the first of the two may show work that was done earlier.</summary>
    public Task WorkThroughAsync(string stage, Task step) => RecordAsync(stage, async () =>
    {
        while (!step.IsCompleted)
            await DoJobAsync();
        await DoJobAsync();
        await DoJobAsync();
    });

    public Task CheckAfterAsync(string stage) => RecordAsync(stage, () => consumer.CheckAfterStageAsync(stage));

    private async Task RecordAsync(string stage, Func<Task> work)
    {
        try
        {
            if (Failure is null)
                await Task.Run(work);
        }
        catch (Exception failure) when (failure is XunitException or TimeoutException)
        {
            Failure = (stage, failure.Message);
        }
    }

    private async Task DoJobAsync()
    {
        await Task.Delay(s_interval);
        var pause = Stopwatch.StartNew();
        while (await FindObstacleAsync() is { } obstacle)
        {
            Assert.True(pause.Elapsed < s_pauseLimit, $"no progress for {s_pauseLimit.TotalSeconds} s. {obstacle}");
            await Task.Delay(s_interval);
        }
        if (_jobs++ > 0 && pause.Elapsed > LongestPause)
            LongestPause = pause.Elapsed;
    }

    private async Task<string?> FindObstacleAsync()
    {
        try
        {
            return await consumer.TryJobAsync(_jobs) ? null : "";
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException or EtcdClientException)
        {
            return failure.Message;
        }
    }
}
