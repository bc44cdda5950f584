using Etcd.Cli;

namespace Etcdctl.Commands.Archive;

/// <summary>The commands that need both an archive and its running cluster.</summary>
internal static class ArchiveCommands
{
    public static Command Create() => new Command
    {
        Use = "archive <subcommand>",
        Short = "Uses the continuous backup that members write to --archive-url",
        IsOwn = true,
        Group = CommandGroup.Maintenance,
    }.Add(StatusCommand.Create(), RevertCommand.Create(), UnfenceCommand.Create());
}
