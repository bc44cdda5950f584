using Etcd.Foundation.Logging;

namespace Etcd.Hosting.Configuration;

/// <summary>A line for the log, from a time when there was none yet.</summary>
internal readonly record struct Notice(LogLevel Level, string Text)
{
    internal static Notice Info(string text) => new(LogLevel.Info, text);

    internal static Notice Warn(string text) => new(LogLevel.Warn, text);
}
