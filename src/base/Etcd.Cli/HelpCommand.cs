namespace Etcd.Cli;

/// <summary><c>help [command]</c>.</summary>
public static class HelpCommand
{
    public static Command<TRun> Create<TRun>(Command<TRun> root, CommandGroup? group = null)
        where TRun : CommandRun => new()
        {
            Use = "help [command]",
            Short = "Help about any command",
            Long = $"Help provides help for any command in the application.\nSimply type {root.Name} help [path to command] for full details.",
            Group = group,
            Run = run =>
            {
                run.Terminal.Out.Write(TextFor(root, run.Arguments));
                return Task.CompletedTask;
            },
        };

    private static string TextFor<TRun>(Command<TRun> root, IReadOnlyList<string> path)
        where TRun : CommandRun
    {
        (Command<TRun> command, List<string> rest) = CommandLine.Find(root, path);
        return rest.Count > 0 && command == root
            ? $"Unknown help topic [{string.Join(' ', path.Select(word => $"`{word}`"))}]\n{HelpText.Usage(root)}"
            : HelpText.Help(command);
    }
}
