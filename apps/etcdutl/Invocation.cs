using Etcd.Cli;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Restoring;
using Etcd.Restoring.Offline;

namespace Etcdutl;

/// <summary>One run of one command, with its global flags.</summary>
internal sealed class Invocation(FlagSet flags, Terminal terminal, CancellationToken interrupted) : CommandRun(flags, terminal, interrupted)
{
    private const string Formats = "set the output format (fields, json, protobuf, simple, table)";

    public static Flag[] GlobalFlags() =>
    [
        KeyFlag.Create(),
        Flag.Duration("timeout", OfflineDatabase.DefaultLockTimeout, "time to wait to obtain a file lock on db file, 0 to block indefinitely"),
        Flag.Text("write-out", "simple", Formats, 'w'),
    ];

    public static IFileSystem Files => RealFileSystem.Instance;

    public Keyring Keys => field ??= KeyFlag.ReadOrBorrow(this);

    /// <summary>Writes log lines to standard error, in etcdutl's format.</summary>
    public Logger Log => TerminalLog.For(Terminal, "etcdutl", console: true);

    /// <summary>Opens database files. It waits for a file's lock as long as <c>--timeout</c> allows.</summary>
    public OfflineDatabase Databases => new(Files, Flags.Duration("timeout") is { Ticks: > 0 } limit ? limit : null, Interrupted);

    /// <summary>Prints one result in the format that <c>--write-out</c> asks for.</summary>
    public void Print(Report report) => Terminal.Out.Write(report.Format(Flags.Text("write-out")));
}
