using System.Globalization;
using System.Text;
using Etcd.Foundation.Logging;

namespace Etcd.Testing;

/// <summary>Gives log lines to a test's own output.</summary>
internal sealed class LineSink(Action<string> write) : ILogSink
{
    /// <param name="caller">The member.</param>
    public void Write(LogLevel level, DateTimeOffset time, string caller, string message, ReadOnlySpan<LogField> fields)
    {
        var line = new StringBuilder();
        line.Append(CultureInfo.InvariantCulture, $"{time:HH:mm:ss.fff} {caller} {level}: {message}");
        foreach (LogField field in fields)
            line.Append(CultureInfo.InvariantCulture, $", {field.Name} {field.Value}");
        write(line.ToString());
    }
}
