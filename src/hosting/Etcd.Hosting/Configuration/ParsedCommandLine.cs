using Etcd.Foundation.Logging;

namespace Etcd.Hosting.Configuration;

/// <summary>What came of reading a command line, an environment and perhaps a config file.</summary>
internal sealed record ParsedCommandLine
{
    public ServerOptions Options { get; init; } = new();

    /// <summary>Print the version and exit 0.</summary>
    public bool ShowVersion { get; init; }

    /// <summary>Print the help and exit 0.</summary>
    public bool ShowHelp { get; init; }

    /// <summary>Why the process must not start; null if it may.</summary>
    public string? Failure { get; init; }

    /// <summary>2 for what Go's flag package refuses (the usage text follows), 1 for what etcd refuses.</summary>
    public int ExitCode { get; init; }

    /// <summary>Lines for the log, once there is one.</summary>
    public IReadOnlyList<Notice> Notices { get; init; } = [];

    /// <summary>Those of the notices that every command shows which reads the settings.</summary>
    internal IEnumerable<string> Warnings =>
        Notices.Where(static notice => notice.Level >= LogLevel.Warn).Select(static notice => notice.Text);
}
