using Etcd.Foundation.Health;
using Etcd.Server.Boot;

namespace Etcd.Kubernetes.Running;

/// <summary>An expected failure of a pod's job, which becomes a health problem if it lasts. An API server that restarts, or a quorum that
/// is away for a moment, is not worth a warning.</summary>
internal sealed class Outage(string summary, TimeProvider clock)
{
    private static readonly TimeSpan s_tolerated = TimeSpan.FromSeconds(15);

    private long? _since;
    private volatile HealthProblem? _problem;

    /// <summary>Null unless the failure has lasted. Any thread.</summary>
    public HealthProblem? Problem => _problem;

    /// <param name="failure">The result of the job's last step; null for success.</param>
    public void Record(BootException? failure)
    {
        _since = failure is null ? null : _since ?? clock.GetTimestamp();
        _problem = _since is { } since && clock.GetElapsedTime(since) >= s_tolerated
            ? new HealthProblem(Severity.Warning, summary) { Cause = failure!.Message, Fix = failure.Fix }
            : null;
    }
}
