using System.Text;

namespace Etcd.Cli;

/// <summary>Help and usage in cobra's layout, or in that of etcdctl from 3.7 on.</summary>
public static class HelpText
{
    private const int ShortestNameColumn = 11;

    /// <summary>What <c>--help</c> prints.</summary>
    public static string Help<TRun>(Command<TRun> command)
        where TRun : CommandRun
    {
        if (command.Root.ListsGlobalFlags)
            return (command.AlwaysShowsLong ? $"{command.Long}\n\n" : "") + Usage(command);
        return (command.Long ?? command.Short).TrimEnd() + "\n\n" + Usage(command)
            + $"Use \"{command.Root.Name} options\" for a list of global command-line options (applies to all commands).\n";
    }

    /// <summary>What follows a complaint about the command line.</summary>
    public static string Usage<TRun>(Command<TRun> command)
        where TRun : CommandRun
    {
        var text = new StringBuilder("Usage:\n");
        if (command.Run is not null)
            text.Append($"  {UseLine(command)}\n");
        if (command.Children.Count > 0)
        {
            text.Append($"  {command.Path} [command]\n");
            AppendChildren(text, command);
        }
        AppendFlags(text, "Flags", LocalFlags(command));
        if (command.Root.ListsGlobalFlags)
            AppendFlags(text, "Global Flags", command.GlobalFlags().All);
        if (command.Children.Count > 0)
            text.Append($"\nUse \"{command.Path} [command] --help\" for more information about a command.\n");
        return text.ToString();
    }

    /// <summary>Two columns, sorted by name.</summary>
    public static string Flags(IEnumerable<Flag> flags)
    {
        Flag[] sorted = [.. flags];
        int width = sorted.Length == 0 ? 0 : sorted.Max(flag => flag.HelpTitle.Length);
        var text = new StringBuilder();
        foreach (Flag flag in sorted)
            text.Append($"  {flag.HelpTitle.PadRight(width)}   {flag.HelpText}\n");
        return text.ToString();
    }

    private static void AppendFlags(StringBuilder text, string title, IEnumerable<Flag> flags)
    {
        string lines = Flags(flags);
        if (lines.Length > 0)
            text.Append($"\n{title}:\n").Append(lines);
    }

    private static string UseLine<TRun>(Command<TRun> command)
        where TRun : CommandRun
    {
        string line = command.Parent is null ? command.Use : command.Parent.Path + " " + command.Use;
        return line.Contains("[flags]", StringComparison.Ordinal) ? line : line + " [flags]";
    }

    private static void AppendChildren<TRun>(StringBuilder text, Command<TRun> command)
        where TRun : CommandRun
    {
        int width = Math.Max(ShortestNameColumn, command.Children.Max(child => child.Name.Length));
        if (command.Children.All(child => child.Group is null))
        {
            text.Append("\nAvailable Commands:\n");
            AppendChildren(text, command.Children, width);
            return;
        }
        foreach (CommandGroup group in CommandGroup.InOrder)
        {
            text.Append($"\n{group.Title}\n");
            AppendChildren(text, command.Children.Where(child => child.Group == group), width);
        }
    }

    private static void AppendChildren<TRun>(StringBuilder text, IEnumerable<Command<TRun>> children, int width)
        where TRun : CommandRun
    {
        foreach (Command<TRun> child in children.Where(child => !child.IsHidden))
            text.Append($"  {child.Name.PadRight(width)} {child.Short}\n");
    }

    private static IEnumerable<Flag> LocalFlags<TRun>(Command<TRun> command)
        where TRun : CommandRun
    {
        // Where "options" lists the global flags, no help text does; the root's own help flag is hidden, too.
        if (command.Parent is null && !command.ListsGlobalFlags)
            return [];
        Flag help = Flag.Bool("help", value: false, $"help for {command.Name}", 'h');
        return command.Flags.All.Concat(command.PersistentFlags.All).Append(help).OrderBy(flag => flag.Name, StringComparer.Ordinal);
    }
}
