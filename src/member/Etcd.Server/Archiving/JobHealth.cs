using Etcd.Foundation.Logging;
using Etcd.Foundation.Remedies;
using Etcd.Protocol.Errors;

namespace Etcd.Server.Archiving;

/// <summary>Runs the attempts of one of the archive's jobs: notes and logs what fails, and says when to try again. No failure of the
/// archive stops the member.</summary>
/// <param name="job">Completes "failed to …".</param>
/// <param name="longestRest">After failures the rest doubles from a second up to this.</param>
internal sealed class JobHealth(string job, TimeSpan longestRest, TimeProvider clock, Logger log)
{
    private static readonly TimeSpan s_firstRest = TimeSpan.FromSeconds(1), s_logInterval = TimeSpan.FromMinutes(1);

    private long _failedAt, _loggedAt;
    private TimeSpan _rest;
    private volatile Problem? _problem;

    /// <summary>Null unless the last attempt failed. Any thread.</summary>
    public Problem? Problem => _problem;

    public long Failures { get; private set; }

    public bool IsResting => _problem is not null && clock.GetElapsedTime(_failedAt) < _rest;

    /// <summary>The job is not due, so nothing is wrong with it: another member may have done it.</summary>
    public void Clear() => _problem = null;

    /// <returns>False if it failed.</returns>
    public async Task<bool> TryAsync(Func<Task> attempt, CancellationToken stopping)
    {
        try
        {
            await attempt();
        }
        catch (Exception failure) when (!stopping.IsCancellationRequested && (failure as EtcdException)?.Error != EtcdError.Stopped)
        {
            Note(failure);
            return false;
        }
        if (_problem is not null)
            log.Info($"able to {job} again");
        Clear();
        return true;
    }

    private void Note(Exception failure)
    {
        string fix = failure switch
        {
            FixableException known => known.Fix,
            EtcdException => "run `etcdctl doctor`",
            IOException or UnauthorizedAccessException => "check the free space and the permissions of the member's data directory",
            _ => "this is a fault in etcd; report it with the member's log",
        };
        if (_problem is null || clock.GetElapsedTime(_loggedAt) >= s_logInterval)
        {
            log.Warn($"failed to {job}", LogField.Error(failure), ("fix", fix));
            if (failure is not (FixableException or EtcdException or IOException or UnauthorizedAccessException))
                log.Error("unexpected failure in the archive", ("stacktrace", failure.ToString()));
            _loggedAt = clock.GetTimestamp();
        }
        _rest = _problem is null ? s_firstRest : _rest * 2 < longestRest ? _rest * 2 : longestRest;
        (_problem, _failedAt) = (new Problem($"failed to {job}: {failure.Message}", fix), clock.GetTimestamp());
        Failures++;
    }
}
