using System.IO.Compression;
using Etcd.Audit;
using Etcd.Audit.Format;
using Etcd.Audit.Reading;
using Etcd.Cli;
using Etcd.Foundation.Platform;

namespace Etcdutl.Audit;

/// <summary>The commands that read audit logs.</summary>
internal static class AuditCommands
{
    public static Command Create() => new Command
    {
        Use = "audit <subcommand>",
        Short = "Reads the audit logs that members write to --audit-log-path",
        IsOwn = true,
    }.Add(SearchCommand.Create(), VerifyCommand.Create());

    /// <summary>The arguments: files, also compressed with gzip, or folders of them.</summary>
    public static AuditFile[] FilesOf(Invocation invocation, string usage)
    {
        if (invocation.Arguments.Count == 0 || invocation.Arguments.Contains(""))
            throw CommandRun.BadArguments($"use: {usage}");
        string[] paths = [.. invocation.Arguments.SelectMany(PathsOf).DistinctBy(Path.GetFullPath)];
        return [.. paths.Select(path => new AuditFile(path, () => Open(path, invocation.Interrupted)))];
    }

    public static string DescribeGap(AuditLine gap) => Verification.IsRestore(gap)
        ? $"{gap.Text("member")} started from a backup at {gap.Text("time")}; no line shows which keys that changed or deleted"
        : $"{gap.Text("member")} has no lines for raft entries {gap.Number("firstIndex")} to {gap.Number("lastIndex")}, "
            + $"which a {gap.Text("cause")} replaced at {gap.Text("time")}; the other members' logs have their deletions";

    private static string[] PathsOf(string argument) =>
        Directory.Exists(argument) && Directory.GetFiles(argument, "*", SearchOption.AllDirectories) is { Length: > 0 } inside
            ? [.. inside.Order(StringComparer.Ordinal)]
        : File.Exists(argument) ? [argument]
        : throw new AuditException($"there is no file {argument}", "name the members' --audit-log-path and the rotated files beside it");

    private static Stream Open(string path, CancellationToken interrupted)
    {
        interrupted.ThrowIfCancellationRequested();
        if (FileStatus.IsStreamAt(path))
            throw new AuditException($"{path} is not a regular file", "save the lines in one");
        var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
        return path.EndsWith(".gz", StringComparison.Ordinal) ? new GZipStream(file, CompressionMode.Decompress) : file;
    }
}
