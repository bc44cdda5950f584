namespace Etcd.Foundation.Logging;

/// <summary>Writes log lines in the shape of etcd's zap logs, so that what parses and greps those keeps working.</summary>
/// <remarks>Thread-safe. Not for hot paths: a line allocates.</remarks>
public sealed class Logger(ILogSink sink, LogLevel minimum, TimeProvider clock, string caller = "etcd")
{
    /// <summary>Drops every line.</summary>
    public static Logger None { get; } = new(new NullSink(), LogLevel.Fatal, TimeProvider.System);

    /// <summary>The same sink and level under another <c>caller</c> (the room and type that speaks).</summary>
    public Logger For(string otherCaller) => new(sink, minimum, clock, otherCaller);

    /// <summary>A logger that leaves out the values of these fields, and of those that name users.</summary>
    public Logger Hiding(IReadOnlyCollection<string> fieldNames) => new(new HidingSink(sink, fieldNames), minimum, clock, caller);

    public LogLoss Loss => sink.Loss;

    /// <inheritdoc cref="ILogSink.LastWarning"/>
    public string? LastWarning => sink.LastWarning;

    public bool IsEnabled(LogLevel level) => level >= minimum;

    public void Debug(string message, params ReadOnlySpan<LogField> fields) => Write(LogLevel.Debug, message, fields);

    public void Info(string message, params ReadOnlySpan<LogField> fields) => Write(LogLevel.Info, message, fields);

    public void Warn(string message, params ReadOnlySpan<LogField> fields) => Write(LogLevel.Warn, message, fields);

    public void Error(string message, params ReadOnlySpan<LogField> fields) => Write(LogLevel.Error, message, fields);

    /// <summary>Writes at level fatal; unlike zap it does not exit: Main turns the failure into an exit code.</summary>
    public void Fatal(string message, params ReadOnlySpan<LogField> fields) => Write(LogLevel.Fatal, message, fields);

    public void Write(LogLevel level, string message, params ReadOnlySpan<LogField> fields)
    {
        if (level >= minimum)
            sink.Write(level, clock.GetUtcNow(), caller, message, fields);
    }

    private sealed class NullSink : ILogSink
    {
        public void Write(LogLevel level, DateTimeOffset time, string caller, string message, ReadOnlySpan<LogField> fields)
        {
        }
    }
}

/// <summary>Where log lines go and in which shape.</summary>
public interface ILogSink
{
    LogLoss Loss => LogLoss.None;

    /// <summary>The message of the latest warning or error, with its <c>error</c> field; null if there is none or it is not kept.</summary>
    string? LastWarning => null;

    /// <summary>Does not throw: a member logs in the middle of work that must go on.</summary>
    void Write(LogLevel level, DateTimeOffset time, string caller, string message, ReadOnlySpan<LogField> fields);
}

/// <summary>Lines that did not reach an output.</summary>
/// <param name="Lines">Since the start.</param>
/// <param name="Failure">Why the latest line was lost; null if it was written.</param>
public sealed record LogLoss(long Lines, string? Failure)
{
    public static LogLoss None { get; } = new(0, null);
}
