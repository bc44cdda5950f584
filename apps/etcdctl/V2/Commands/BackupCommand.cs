using Etcd.Bolt;
using Etcd.Cli;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Restoring;
using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Backup;
using Etcdctl.V2.Cli;

namespace Etcdctl.V2.Commands;

/// <summary><c>backup</c>: a copy of a member's data from which a new cluster can be started.</summary>
internal static class BackupCommand
{
    public static V2Command Create() => new("backup", "backup an etcd directory")
    {
        Flags =
        [
            Flag.Text("data-dir", "", "Path to the etcd data dir"),
            Flag.Text("wal-dir", "", "Path to the etcd wal dir"),
            Flag.Text("backup-dir", "", "Path to the backup dir"),
            Flag.Text("backup-wal-dir", "", "Path to the backup wal dir"),
            Flag.Bool("with-v3", value: false, "Backup v3 backend data"),
        ],
        IsPlainSpoken = true,
        Run = RunAsync,
    };

    private static Task RunAsync(V2Run run)
    {
        MemberFolders from = FoldersOf(run.Flags, "data-dir", "wal-dir");
        MemberFolders to = FoldersOf(run.Flags, "backup-dir", "backup-wal-dir");
        void Report(string line)
        {
            run.Terminal.Error.Write(line + "\n");
            run.Terminal.Error.Flush();
        }
        try
        {
            Keyring keys = KeyFlag.Open(run.Terminal, given: "");
            new MemberBackup(RealFileSystem.Instance, from, to, keys, Report).Run(run.Flags.IsOn("with-v3"));
        }
        catch (KeyException noKey)
        {
            throw V2Run.Refused($"{noKey.Message}; this command takes the key from {KeyFlag.Variable}");
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or BoltException)
        {
            throw V2Run.Refused(problem.Message);
        }
        return Task.CompletedTask;
    }

    private static MemberFolders FoldersOf(FlagSet flags, string dataFlag, string walFlag) => MemberFolders.Of(flags.Text(dataFlag), flags.Text(walFlag));
}
