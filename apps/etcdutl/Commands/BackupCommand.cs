using Etcd.Cli;
using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Backup;

namespace Etcdutl.Commands;

/// <summary><c>backup</c>: a copy of a member's data, v2 keys included, from which a new cluster can be started.</summary>
internal static class BackupCommand
{
    public static Command Create() => new Command
    {
        Use = "backup",
        Short = "[legacy] offline backup of etcd directory",
        Run = RunAsync,
    }.With(
        Flag.Required("data-dir", "Path to the etcd data dir"),
        Flag.Text("wal-dir", "", "Path to the etcd wal dir"),
        Flag.Required("backup-dir", "Path to the backup dir"),
        Flag.Text("backup-wal-dir", "", "Path to the backup wal dir"),
        Flag.Bool("with-v3", value: true, "Backup v3 backend data"));

    private static Task RunAsync(Invocation invocation)
    {
        FlagSet flags = invocation.Flags;
        MemberFolders from = MemberFolders.Of(flags.Text("data-dir"), flags.Text("wal-dir"));
        MemberFolders to = MemberFolders.Of(flags.Text("backup-dir"), flags.Text("backup-wal-dir"));
        new MemberBackup(Invocation.Files, from, to, invocation.Keys, line => invocation.Log.Info(line)).Run(flags.IsOn("with-v3"));
        return Task.CompletedTask;
    }
}
