using Etcd.Foundation.Logging;

namespace Etcd.Kubernetes;

/// <summary>Shows in <c>kubectl describe pod</c> what has gone on for longer than an ordinary start. One caller at a time.</summary>
internal sealed class PodEvents(StatefulSet set, TimeProvider clock, Logger log)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    /// <summary>Kubernetes deletes an event after an hour.</summary>
    private static readonly TimeSpan s_reminder = TimeSpan.FromMinutes(10);

    private (string? Text, long At)? _last;

    /// <summary>Called repeatedly.</summary>
    /// <param name="problem">Null while all is well.</param>
    public async Task ReportAsync(string? problem, CancellationToken cancellationToken)
    {
        _last = problem is null ? null : _last ?? (null, clock.GetTimestamp());
        if (set.Kubernetes is not { } kubernetes || _last is not var (text, at)
            || clock.GetElapsedTime(at) < (text == problem ? s_reminder : s_patience))
        {
            return;
        }
        _last = (problem, clock.GetTimestamp());
        try
        {
            await kubernetes.WarnAsync(set.PodName(set.OwnOrdinal), problem!, cancellationToken);
        }
        catch (KubernetesException failure)
        {
            _last = (null, clock.GetTimestamp());
            log.Debug("failed to add an event to the pod", LogField.Error(failure));
        }
    }
}
