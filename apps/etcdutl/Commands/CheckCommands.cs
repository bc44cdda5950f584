using Etcd.Cli;
using Etcd.Restoring.Offline;

namespace Etcdutl.Commands;

/// <summary><c>check v2store</c>: tells whether Go's etcd 3.6 and later would start on this member's data.</summary>
internal static class CheckCommands
{
    private const string Fix = "Go's etcd from 3.6 on does not start with keys, users or roles of the v2 API; this etcd and 3.5 do";

    public static Command Create() => new Command
    {
        Use = "check <subcommand>",
        Short = "commands for checking properties",
    }.Add(new Command
    {
        Use = "v2store",
        Short = "Check custom content in v2store",
        Run = CheckV2StoreAsync,
    }.With(
        Flag.Required("data-dir", "Required. A data directory not in use by etcd."),
        Flag.Text("wal-dir", "", "Optional. A dedicated WAL directory.")));

    private static Task CheckV2StoreAsync(Invocation invocation)
    {
        MemberFolders folders = MemberFolders.Of(invocation.Flags.Text("data-dir"), invocation.Flags.Text("wal-dir"));
        V2ContentCheck found = V2ContentCheck.Run(Invocation.Files, folders, invocation.Keys);
        if (found is { InSnapshot: false, InLog: false })
        {
            invocation.Terminal.Out.WriteLine("No custom content found in both v2store and WAL records.");
            return Task.CompletedTask;
        }
        throw new OfflineException(
            found switch
            {
                { InSnapshot: true, InLog: true } => "detected custom v2 content in both v2store and WAL records",
                { InSnapshot: true } => "detected custom content in v2store",
                _ => "detected custom v2 content in WAL records",
            },
            Fix);
    }
}
