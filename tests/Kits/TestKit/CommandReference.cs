using Etcd.Cli;

namespace Etcd.TestKit;

/// <summary>Makes a page of the manual from the help texts of a program.</summary>
public static class CommandReference
{
    /// <param name="paths">Commands, without the program's name. Each stands for those below it, too.</param>
    public static string Print<TRun>(Command<TRun> root, string introduction, params string[] paths)
        where TRun : CommandRun
    {
        Command<TRun>[] chosen = [.. paths.Select(path => path.Split(' ').Aggregate(root, ChildOf)).SelectMany(Runnable)];
        // tests/Programs/Setup/JsonOutputTests.cs runs every command of the page with -w json.
        Assert.Equal(Runnable(root).Where(static each => each.IsOwn).ToHashSet(), [.. chosen]);
        IEnumerable<string> index = chosen.Select(static each => $"| [`{each.Path}`](#{each.Path.Replace(' ', '-')}) | {each.Short} |\n");
        return $"# {root.Name}\n\n{introduction}\n\n| Command | What it does |\n|---|---|\n"
            + string.Concat(index.Concat(chosen.Select(Describe)));

        static Command<TRun> ChildOf(Command<TRun> parent, string name) => parent.Children.Single(child => child.Name == name);
    }

    /// <summary>The commands without <see cref="Command{TRun}.IsOwn"/>, such as <c>alarm(disarm list)</c>.</summary>
    public static string ListInherited<TRun>(Command<TRun> parent)
        where TRun : CommandRun =>
        string.Join(' ', parent.Children.Where(static each => !each.IsOwn && !each.IsHidden)
            .Select(static each => each.Children.Count == 0 ? each.Name : $"{each.Name}({ListInherited(each)})"));

    private static IEnumerable<Command<TRun>> Runnable<TRun>(Command<TRun> command)
        where TRun : CommandRun =>
        command.IsHidden ? [] : [.. command.Run is null ? [] : new[] { command }, .. command.Children.SelectMany(Runnable)];

    private static string Describe<TRun>(Command<TRun> command)
        where TRun : CommandRun
    {
        IEnumerable<Flag> flags = [];
        for (Command<TRun> above = command; above.Parent is not null; above = above.Parent)
            flags = flags.Concat(above.PersistentFlags.All);
        string table = HelpText.Flags(flags.Concat(command.Flags.All).OrderBy(static flag => flag.Name, StringComparer.Ordinal));
        string text = $"{command.Parent!.Path} {command.Use}\n\n{(command.Long ?? command.Short).TrimEnd()}\n\n{table}";
        return $"\n## {command.Path}\n\n```\n{text.TrimEnd()}\n```\n";
    }
}
