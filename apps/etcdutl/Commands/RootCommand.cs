using Etcd.Cli;
using Etcd.Foundation;
using Etcdutl.Archive;
using Etcdutl.Audit;
using Etcdutl.Commands.Bbolt;
using Etcdutl.Decrypt;
using Etcdutl.Du;
using Etcdutl.Recover;
using Etcdutl.Restore;

namespace Etcdutl.Commands;

/// <summary>The whole tree of commands.</summary>
internal static class RootCommand
{
    private const string Version = "3.7.1", ApiVersion = "3.7";

    public static Command Create()
    {
        var root = new Command { Use = "etcdutl", Short = "An administrative command line tool for etcd3.", ListsGlobalFlags = true };
        root.WithPersistent(Invocation.GlobalFlags());
        root.Add(CompletionCommand.All(root));
        return root.Add(
            SnapshotCommands.Create(), DefragCommand.Create(), HashKvCommand.Create(), MigrateCommand.Create(), BackupCommand.Create(),
            CheckCommands.Create(), BboltCommands.Create(), DumpCommands.Create(), DumpCommands.ListBucket(), DumpCommands.IterateBucket(), DumpCommands.Hash(),
            ArchiveCommands.Create(), AuditCommands.Create(), RestoreCommand.Create(), RecoverCommand.Create(), DecryptCommand.Create(),
            DuCommand.Create(), HelpCommand.Create(root), VersionCommand());
    }

    private static Command VersionCommand() => new()
    {
        Use = "version",
        Short = "Prints the version of etcdutl",
        Run = static invocation =>
        {
            invocation.Terminal.Out.Write($"etcdutl version: {Version}\nAPI version: {ApiVersion}\n{BuildInfo.AllLines}");
            return Task.CompletedTask;
        },
    };
}
