using Etcd.Bolt;
using Etcd.Protocol.Space;
using Etcd.Store.AtRest;
using Etcd.Store.Backend;

namespace Etcdutl.Du;

/// <summary><c>du</c>: what fills a snapshot or a database file.</summary>
internal static class DuCommand
{
    public static Command Create() => new Command
    {
        Use = "du <snapshot> [prefix]",
        Short = "Shows which prefixes and keys fill a snapshot",
        IsOwn = true,
        Long = """
            Prints the keys, live bytes and bytes of history of the largest sub-prefixes and keys in a snapshot or in
            the database file of a stopped member, as `etcdctl du` does for a cluster. It changes nothing.

            --write-out=json is for programs.
            """,
        CheckArguments = static arguments => arguments.Count is 1 or 2 ? null : "du command needs a snapshot, and accepts a prefix",
        Run = RunAsync,
    }.With(UsageReport.Flags());

    private static Task RunAsync(Invocation invocation)
    {
        invocation.RequireSimpleOrJson();
        string path = invocation.Arguments[0];
        UsageRequest request = UsageReport.RequestOf(invocation.Flags, invocation.Arguments.ElementAtOrDefault(1));
        using BoltDatabase database = invocation.Databases.Read(path, invocation.Terminal.In, out _);
        using BoltReadTransaction transaction = database.BeginRead();
        var keys = StoredKeySpace.Read(transaction, DatabaseFormat.Read(transaction, invocation.Keys, path));
        new UsageReport(request, keys.Usage(request, invocation.Interrupted)).Print(invocation);
        return Task.CompletedTask;
    }
}
