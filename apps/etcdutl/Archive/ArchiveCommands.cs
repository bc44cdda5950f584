namespace Etcdutl.Archive;

/// <summary>The commands that only read an archive.</summary>
internal static class ArchiveCommands
{
    public static Command Create() => new Command
    {
        Use = "archive <subcommand>",
        Short = "Reads the continuous backup that members write to --archive-url",
        IsOwn = true,
    }.Add(ListCommand.Create(), VerifyCommand.Create(), ExportCommand.Create());
}
