using System.Collections.Concurrent;
using Etcd.Foundation;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;

namespace Etcd.Server.Workers;

/// <summary>The failure policy for a member's background jobs. A job that throws is logged, tried again and reported as a health problem.
/// A broken invariant stops the member. Thread-safe.</summary>
/// <remarks>A job handles the failures that it expects, such as a full disk, because it can give better advice for them.</remarks>
public sealed class Jobs(TimeProvider clock, Logger log)
{
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(5), s_logInterval = TimeSpan.FromMinutes(1);

    /// <summary>How long the failure of an endless job is reported. Such a job never returns to show that it works again.</summary>
    private static readonly TimeSpan s_probation = TimeSpan.FromMinutes(10);

    private readonly ConcurrentDictionary<string, Failure> _failures = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();
    private MemberEnd? _end;
    private InvariantException? _broken;

    /// <summary>Called with a job's name before each of its attempts. Tests throw from it.</summary>
    internal Action<string>? BeforeAttempt { get; init; }

    /// <summary>Starts a job that runs until it returns or its owner stops.</summary>
    /// <param name="name">Appears in the log and in public metrics.</param>
    public void Start(Lifetime owner, string name, Func<CancellationToken, Task> job) =>
        owner.Run(name, stopping => RunAsync(name, job, stopping));

    /// <summary>Starts a job that takes a step after each interval, until its owner stops.</summary>
    /// <inheritdoc cref="Start"/>
    public void Every(Lifetime owner, TimeSpan interval, string name, Func<CancellationToken, Task> step) =>
        owner.Run(name, async stopping =>
        {
            Func<Task> attempt = () => ExposeTimeoutAsync(step, stopping);
            while (await PauseAsync(interval, stopping))
                await TryAsync(name, attempt, isEndless: false, stopping);
        });

    /// <summary>Runs a job, and again after each failure, until it returns or is canceled. Never throws.</summary>
    internal async Task RunAsync(string name, Func<CancellationToken, Task> job, CancellationToken stopping)
    {
        while (!await TryAsync(name, () => ExposeTimeoutAsync(job, stopping), isEndless: true, stopping))
        {
            if (!await PauseAsync(s_retryPause, stopping))
                return;
        }
    }

    /// <summary>Makes one attempt of a job that the caller repeats by its own schedule. Never throws.</summary>
    internal Task AttemptAsync(string name, Func<Task> attempt) => TryAsync(name, attempt, isEndless: false, CancellationToken.None);

    /// <summary>Connects the jobs to their member. Some jobs begin earlier, because a start may wait for a long time.</summary>
    internal void Attach(MemberEnd end, HealthChecks health)
    {
        health.Add("jobs", HealthRisk.Service, FindProblems);
        StopIfBroken(end, broken: null);
    }

    /// <summary>Turns a cancellation that the job's owner did not request into a failure.</summary>
    private static async Task ExposeTimeoutAsync(Func<CancellationToken, Task> job, CancellationToken stopping)
    {
        try
        {
            await job(stopping);
        }
        catch (OperationCanceledException timeout) when (!stopping.IsCancellationRequested)
        {
            throw new TimeoutException(timeout.Message, timeout);
        }
    }

    private async Task<bool> PauseAsync(TimeSpan time, CancellationToken stopping)
    {
        await clock.DelayAligned(time, stopping)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return !stopping.IsCancellationRequested;
    }

    private async Task<bool> TryAsync(string name, Func<Task> attempt, bool isEndless, CancellationToken stopping)
    {
        try
        {
            BeforeAttempt?.Invoke(name);
            await attempt();
            if (_failures.TryRemove(name, out _))
                log.Info("background work succeeds again", ("job", name));
            return true;
        }
        catch (InvariantException broken)
        {
            StopIfBroken(end: null, broken);
        }
        catch (Exception failure)
        {
            // The end of the member, or of the term that the job belongs to, is not a failure.
            bool hasEnded = failure is OperationCanceledException || (failure as EtcdException)?.Error == EtcdError.Stopped;
            if (!hasEnded && !stopping.IsCancellationRequested)
                Record(name, failure, isEndless);
        }
        return false;
    }

    private void StopIfBroken(MemberEnd? end, InvariantException? broken)
    {
        lock (_lock)
            (end, broken) = (_end ??= end, _broken ??= broken);
        if (broken is not null)
            end?.Fail(broken);
    }

    private void Record(string name, Exception failure, bool isEndless)
    {
        long now = clock.GetTimestamp();
        bool isLogged = _failures.TryGetValue(name, out Failure? last) && clock.GetElapsedTime(last.LoggedAt) < s_logInterval;
        _failures[name] = new Failure($"{failure.GetType().Name}: {failure.Message}", isEndless, now, isLogged ? last!.LoggedAt : now);
        if (!isLogged)
        {
            log.Error(
                "background work failed; it will be tried again", ("job", name), LogField.Error(failure),
                ("stacktrace", failure.ToString()));
        }
    }

    private IEnumerable<HealthProblem> FindProblems() => _failures
        .Where(job => !job.Value.IsEndless || clock.GetElapsedTime(job.Value.At) < s_probation)
        .OrderBy(static job => job.Key, StringComparer.Ordinal)
        .Select(static job => new HealthProblem(Severity.Warning, $"has a background job that fails ({job.Key})")
        {
            Cause = job.Value.Cause,
            Fix = "the member retries the job. If this stays, restart the member, and report the log line \"background work failed\"",
        });

    private sealed record Failure(string Cause, bool IsEndless, long At, long LoggedAt);
}
