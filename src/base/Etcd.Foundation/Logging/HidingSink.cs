namespace Etcd.Foundation.Logging;

/// <summary>Passes lines on without the values of some fields.</summary>
internal sealed class HidingSink(ILogSink next, IReadOnlyCollection<string> fieldNames) : ILogSink
{
    public LogLoss Loss => next.Loss;

    public string? LastWarning => next.LastWarning;

    public void Write(LogLevel level, DateTimeOffset time, string caller, string message, ReadOnlySpan<LogField> fields)
    {
        LogField[] shown = [.. fields.ToArray()
            .Select(each => each.NamesUsers || fieldNames.Contains(each.Name) ? each with { Value = "(hidden)" } : each)];
        next.Write(level, time, caller, message, shown);
    }
}
