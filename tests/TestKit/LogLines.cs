using System.Collections.Concurrent;
using Etcd.Foundation.Logging;

namespace Etcd.TestKit;

/// <summary>Keeps log lines: the message, then <c>name=value</c> per field.</summary>
public sealed class LogLines : ILogSink
{
    public ConcurrentQueue<string> All { get; } = new();

    public void Write(LogLevel level, DateTimeOffset time, string caller, string message, ReadOnlySpan<LogField> fields)
    {
        string text = message;
        foreach (LogField field in fields)
            text += $" {field.Name}={field.Value}";
        All.Enqueue(text);
    }
}
