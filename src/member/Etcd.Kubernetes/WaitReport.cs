using Etcd.Foundation.Logging;
using Etcd.Server.Boot;

namespace Etcd.Kubernetes;

/// <summary>Says why a pod waits, in its log and in its events.</summary>
internal sealed class WaitReport(StatefulSet set, TimeProvider clock, Logger log)
{
    private readonly PodEvents _events = new(set, clock, log);
    private readonly Reminder _reminder = new(clock);

    public Task ReportAsync(BootException delay, CancellationToken cancellationToken)
    {
        string text = $"{delay.Message}; {delay.Fix}";
        if (_reminder.IsDue(text))
            log.Warn("this pod waits; it does not serve meanwhile", LogField.Error(delay), ("fix", delay.Fix));
        return _events.ReportAsync(text, cancellationToken);
    }
}
