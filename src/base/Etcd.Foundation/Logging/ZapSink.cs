using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Etcd.Foundation.Logging;

/// <summary>zap's encodings of etcd: <c>--log-format json</c> (one object per line) and <c>console</c> (tab separated).</summary>
/// <remarks>Writing never throws: a line that an output rejects is counted, and the output gets the count once it takes lines
/// again.</remarks>
public sealed class ZapSink : ILogSink
{
    private static readonly JsonWriterOptions s_json = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly IReadOnlyList<Stream> _outputs;
    private readonly bool _isConsole;
    private readonly LineQueue? _queue;

    // The first is held while an output is written, which may hang. The second never is.
    private readonly Lock _writing = new(), _counting = new();
    private readonly long[] _unreportedLosses;
    private volatile LogLoss _loss = LogLoss.None;

    /// <param name="isQueued">An output that hangs does not stop the callers. It costs a thread, which lives as long as the
    /// process.</param>
    public ZapSink(IReadOnlyList<Stream> outputs, bool console, bool isQueued = false)
    {
        (_outputs, _isConsole, _unreportedLosses) = (outputs, console, new long[outputs.Count]);
        _queue = isQueued ? new LineQueue((line, time) => WriteToAll(line, time)) : null;
    }

    public LogLoss Loss => _loss;

    public string? LastWarning { get; private set; }

    public void Write(LogLevel level, DateTimeOffset time, string caller, string message, ReadOnlySpan<LogField> fields)
    {
        ReadOnlySpan<byte> line = Format(level, time, caller, message, fields);
        if (level >= LogLevel.Warn)
            LastWarning = WithError(message, fields);
        if (_queue is null)
        {
            WriteToAll(line, time);
        }
        else if (!_queue.TryAdd(line.ToArray(), time))
        {
            for (int i = 0; i < _outputs.Count; i++)
                Interlocked.Increment(ref _unreportedLosses[i]);
            Count("the output does not keep up, or does not respond");
        }
    }

    /// <summary>Gives queued lines that long to reach their outputs, before the process exits.</summary>
    public void Drain(TimeSpan limit) => _queue?.Drain(limit);

    private void WriteToAll(ReadOnlySpan<byte> line, DateTimeOffset time)
    {
        lock (_writing)
        {
            string? failure = null;
            for (int i = 0; i < _outputs.Count; i++)
            {
                try
                {
                    ReportLosses(i, time);
                    Append(_outputs[i], line);
                }
                catch (Exception rejected) when (rejected is IOException or UnauthorizedAccessException or ArgumentOutOfRangeException)
                {
                    // The last kind is how the framework reports a file that has reached its size limit.
                    Interlocked.Increment(ref _unreportedLosses[i]);
                    failure = rejected.Message;
                }
            }
            Count(failure);
        }
    }

    /// <param name="failure">Null if the line was written.</param>
    private void Count(string? failure)
    {
        lock (_counting)
        {
            if (failure is not null || _loss.Failure is not null)
                _loss = new LogLoss(_loss.Lines + (failure is null ? 0 : 1), failure);
        }
    }

    private static string WithError(string message, ReadOnlySpan<LogField> fields)
    {
        foreach (LogField field in fields)
        {
            if (field is { Name: "error", Value: string error })
                return $"{message}: {error}";
        }
        return message;
    }

    private void ReportLosses(int output, DateTimeOffset time)
    {
        long lost = Interlocked.Read(ref _unreportedLosses[output]);
        if (lost == 0)
            return;
        // The line break ends a line of which the output has taken only a part.
        LogField[] count = [("lost-lines", lost)];
        Append(_outputs[output], [(byte)'\n', .. Format(LogLevel.Warn, time, "logging", "log lines could not be written", count)]);
        Interlocked.Add(ref _unreportedLosses[output], -lost);
    }

    private static void Append(Stream output, ReadOnlySpan<byte> line)
    {
        output.Write(line);
        output.Flush();
    }

    private ReadOnlySpan<byte> Format(LogLevel level, DateTimeOffset time, string caller, string message, ReadOnlySpan<LogField> fields)
    {
        var line = new ArrayBufferWriter<byte>(256);
        if (_isConsole)
            WriteConsole(line, level, time, caller, message, fields);
        else
            WriteJson(line, level, time, caller, message, fields);
        line.Write("\n"u8);
        return line.WrittenSpan;
    }

    private static void WriteJson(
        ArrayBufferWriter<byte> line, LogLevel level, DateTimeOffset time, string caller, string message, ReadOnlySpan<LogField> fields)
    {
        using var json = new Utf8JsonWriter(line, s_json);
        json.WriteStartObject();
        json.WriteString("level", Name(level));
        json.WriteString("ts", Timestamp(time));
        json.WriteString("caller", caller);
        json.WriteString("msg", message);
        WriteFields(json, fields);
        json.WriteEndObject();
    }

    private static void WriteConsole(
        ArrayBufferWriter<byte> line, LogLevel level, DateTimeOffset time, string caller, string message, ReadOnlySpan<LogField> fields)
    {
        line.Write(Encoding.UTF8.GetBytes($"{Timestamp(time)}\t{Name(level)}\t{caller}\t{message}"));
        if (fields.IsEmpty)
            return;
        line.Write("\t"u8);
        var compact = new ArrayBufferWriter<byte>(256);
        using (var json = new Utf8JsonWriter(compact, s_json))
        {
            json.WriteStartObject();
            WriteFields(json, fields);
            json.WriteEndObject();
        }
        WriteSpaced(line, compact.WrittenSpan);
    }

    /// <summary>Here, unlike in its JSON lines, zap puts a space after every colon and comma.</summary>
    private static void WriteSpaced(ArrayBufferWriter<byte> line, ReadOnlySpan<byte> json)
    {
        bool isInText = false;
        for (int i = 0; i < json.Length; i++)
        {
            line.Write(json.Slice(i, 1));
            if (isInText && json[i] == '\\')
                line.Write(json.Slice(++i, 1)); // An escaped quote does not end the string.
            else if (json[i] == '"')
                isInText = !isInText;
            else if (!isInText && json[i] is (byte)':' or (byte)',')
                line.Write(" "u8);
        }
    }

    private static void WriteFields(Utf8JsonWriter json, ReadOnlySpan<LogField> fields)
    {
        foreach (LogField field in fields)
        {
            json.WritePropertyName(field.Name);
            WriteValue(json, field.Value);
        }
    }

    private static void WriteValue(Utf8JsonWriter json, object? value)
    {
        switch (value)
        {
            case null: json.WriteNullValue(); break;
            case string text: json.WriteStringValue(text); break;
            case bool flag: json.WriteBooleanValue(flag); break;
            case int number: json.WriteNumberValue(number); break;
            case uint number: json.WriteNumberValue(number); break;
            case long number: json.WriteNumberValue(number); break;
            case ulong number: json.WriteNumberValue(number); break;
            case double number: json.WriteNumberValue(number); break;
            case TimeSpan duration: json.WriteStringValue(GoDuration.Format(duration)); break;
            case IEnumerable<string> texts:
                json.WriteStartArray();
                foreach (string text in texts)
                    json.WriteStringValue(text);
                json.WriteEndArray();
                break;
            default: json.WriteStringValue(Convert.ToString(value, CultureInfo.InvariantCulture)); break;
        }
    }

    private static string Timestamp(DateTimeOffset time) =>
        time.ToUniversalTime().ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture);

    private static string Name(LogLevel level) => level switch
    {
        LogLevel.Debug => "debug",
        LogLevel.Info => "info",
        LogLevel.Warn => "warn",
        LogLevel.Error => "error",
        LogLevel.Panic => "panic",
        _ => "fatal",
    };
}
