using System.IO.Compression;
using Etcd.Audit;
using Etcd.Audit.Reading;
using Etcd.Cli;

namespace Etcdutl.Audit;

/// <summary>The commands that read audit logs.</summary>
internal static class AuditCommands
{
    public static Command Create() => new Command
    {
        Use = "audit <subcommand>",
        Short = "Reads the audit logs that members write to --audit-log-path",
    }.Add(SearchCommand.Create(), VerifyCommand.Create());

    /// <summary>The arguments: files, also compressed with gzip, or folders of them.</summary>
    public static AuditFile[] FilesOf(Invocation invocation, string usage)
    {
        if (invocation.Arguments.Count == 0 || invocation.Arguments.Contains(""))
            throw CommandRun.BadArguments($"use: {usage}");
        string[] paths = [.. invocation.Arguments.SelectMany(PathsOf).DistinctBy(Path.GetFullPath)];
        return [.. paths.Select(path => new AuditFile(path, () => Open(path, invocation.Interrupted)))];
    }

    private static string[] PathsOf(string argument) =>
        Directory.Exists(argument) && Directory.GetFiles(argument) is { Length: > 0 } inside ? [.. inside.Order(StringComparer.Ordinal)]
        : File.Exists(argument) ? [argument]
        : throw new AuditException($"there is no file {argument}", "name the members' --audit-log-path and the rotated files beside it");

    private static Stream Open(string path, CancellationToken interrupted)
    {
        interrupted.ThrowIfCancellationRequested();
        var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
        if (file.CanSeek)
            return path.EndsWith(".gz", StringComparison.Ordinal) ? new GZipStream(file, CompressionMode.Decompress) : file;
        file.Dispose();
        throw new AuditException($"{path} is not a regular file", "save the lines in one");
    }
}
