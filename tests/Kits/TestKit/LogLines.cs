using System.Collections.Concurrent;
using Etcd.Foundation.Logging;

namespace Etcd.TestKit;

/// <summary>Keeps the lines of a log for a test. Thread-safe.</summary>
public sealed class LogLines : ILogSink
{
    private readonly ConcurrentQueue<(LogLevel Level, string Caller, string Message, string Fields)> _lines = new();

    public LogLines(LogLevel minimum = LogLevel.Info) => Log = new Logger(this, minimum, TimeProvider.System);

    public Logger Log { get; }

    /// <summary>Each line's message, then <c>name=value</c> for each field.</summary>
    public IReadOnlyList<string> All => [.. _lines.Select(static line => line.Message + line.Fields)];

    /// <summary>Each line without its fields.</summary>
    public IReadOnlyList<(LogLevel Level, string Caller, string Message)> Heads =>
        [.. _lines.Select(static line => (line.Level, line.Caller, line.Message))];

    public IEnumerable<string> Messages => _lines.Select(static line => line.Message);

    public string Text => string.Join('\n', All);

    /// <summary>Counts the lines that have all these parts. A space at the end of a part also matches the end of the line.</summary>
    public int Count(params string[] parts) => All.Count(line => parts.All(part => $"{line} ".Contains(part, StringComparison.Ordinal)));

    public Task ShowsAsync(Func<string, bool> isWanted) => Wait.UntilAsync(() => All.Any(isWanted), "the log has no such line", () => Text);

    public void Write(LogLevel level, DateTimeOffset time, string caller, string message, ReadOnlySpan<LogField> fields) =>
        _lines.Enqueue((level, caller, message, string.Concat(fields.ToArray().Select(Format))));

    private static string Format(LogField field) =>
        $" {field.Name}={(field.Value is IEnumerable<string> many ? string.Join(',', many) : field.Value)}";
}
