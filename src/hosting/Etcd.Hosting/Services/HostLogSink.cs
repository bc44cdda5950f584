using System.Globalization;
using System.Text;
using Etcd.Foundation.Logging;
using Microsoft.Extensions.Logging;
using HostLevel = Microsoft.Extensions.Logging.LogLevel;
using LogLevel = Etcd.Foundation.Logging.LogLevel;

namespace Etcd.Hosting.Services;

/// <summary>Passes a member's log lines to the log of the program around it.</summary>
internal sealed class HostLogSink(ILogger log) : ILogSink
{
    public LogLoss Loss { get; private set; } = LogLoss.None;

    public void Write(LogLevel level, DateTimeOffset time, string caller, string message, ReadOnlySpan<LogField> fields)
    {
        HostLevel wanted = level switch
        {
            LogLevel.Debug => HostLevel.Debug,
            LogLevel.Info => HostLevel.Information,
            LogLevel.Warn => HostLevel.Warning,
            LogLevel.Error => HostLevel.Error,
            _ => HostLevel.Critical,
        };
        if (!log.IsEnabled(wanted))
            return;
        var line = new StringBuilder(message);
        foreach (LogField field in fields)
            line.Append(CultureInfo.InvariantCulture, $", {field.Name}: {(field.Value is IEnumerable<string> list ? string.Join(' ', list) : field.Value)}");
        try
        {
            log.Log(wanted, default, line, exception: null, static (text, _) => text.ToString());
            Loss = Loss.Failure is null ? Loss : Loss with { Failure = null };
        }
        catch (AggregateException failure)
        {
            // This is how the host's logger reports that one of its providers has thrown.
            Loss = new LogLoss(Loss.Lines + 1, failure.Message);
        }
    }
}
