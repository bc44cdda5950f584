using Etcd.Bolt;
using Etcd.Cli;
using Etcd.Protocol.Errors;
using Etcd.Restoring.Offline;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc;

namespace Etcdutl.Commands;

/// <summary><c>hashkv</c>: the hash that members compare, of a database file or a snapshot.</summary>
internal static class HashKvCommand
{
    public static Command Create() => new Command
    {
        Use = "hashkv <filename>",
        Short = "Prints the KV history hash of a given file",
        CheckArguments = static arguments => arguments.Count == 1 ? null : $"accepts 1 arg(s), received {arguments.Count}",
        Run = RunAsync,
    }.With(Flag.Number("rev", 0, "maximum revision to hash (default: latest revision)"));

    private static Task RunAsync(Invocation invocation)
    {
        Report.CheckFormat(invocation.Flags.Text("write-out"));
        using BoltDatabase database = invocation.Databases.Read(invocation.Arguments[0], invocation.Terminal.In, out _);
        using BoltReadTransaction transaction = database.BeginRead();
        DatabaseFormat format = DatabaseFormat.Read(transaction, invocation.Keys, invocation.Arguments[0]);
        if (StoredKeySpace.Read(transaction, format).Hash(invocation.Flags.Number("rev"), out KeyValueHash hash) is { } refusal)
            throw new OfflineException(Describe(refusal));
        invocation.Print(new Report(
            new ReportColumn("hash", "Hash", "hash", $"{hash.Hash}", hash.Hash),
            new ReportColumn("hash revision", "Hash revision", "hashRevision", $"{hash.Revision}", hash.Revision),
            new ReportColumn("compact revision", "Compact revision", "compactRevision", $"{hash.CompactRevision}", hash.CompactRevision)));
        return Task.CompletedTask;
    }

    // Go's tool prints the error of the store itself, which does not have the server's prefix.
    private static string Describe(EtcdError refusal) => refusal.Message.Replace("etcdserver: ", "", StringComparison.Ordinal);
}
