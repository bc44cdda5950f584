using Etcd.Foundation.Logging;
using Etcd.Server.Boot;

namespace Etcd.Kubernetes;

/// <summary>Says why a pod waits, in its log and in its events.</summary>
internal sealed class WaitReport(StatefulSet set, TimeProvider clock, Logger log)
{
    private static readonly TimeSpan s_reminder = TimeSpan.FromSeconds(30);

    private readonly PodEvents _events = new(set, clock, log);
    private (string? Text, long At) _logged;

    public Task ReportAsync(BootException delay, CancellationToken cancellationToken)
    {
        string text = $"{delay.Message}; {delay.Cure}";
        if (_logged.Text != text || clock.GetElapsedTime(_logged.At) > s_reminder)
        {
            log.Warn("this pod waits; it does not serve meanwhile", LogField.Error(delay), ("fix", delay.Cure));
            _logged = (text, clock.GetTimestamp());
        }
        return _events.ReportAsync(text, cancellationToken);
    }
}
