namespace Etcd.Cli;

/// <summary>Finds the command that a line means, parses its flags and runs it; complaints look like cobra's.</summary>
public static class CommandLine
{
    /// <summary>Runs one command line.</summary>
    /// <param name="root">The tree of commands.</param>
    /// <param name="words">What was typed after the program's name.</param>
    /// <param name="terminal">Gets results and complaints.</param>
    /// <param name="interruption">Ctrl-C.</param>
    /// <param name="begin">Makes what the command works with.</param>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync<TRun>(
        Command<TRun> root, IReadOnlyList<string> words, Terminal terminal, Interruption interruption, Func<Command<TRun>, FlagSet, TRun> begin)
        where TRun : CommandRun
    {
        // What most programs understand; etcd's tools have only the command.
        if (words is ["--version"])
            words = ["version"];
        (Command<TRun> command, List<string> rest) = Find(root, words);
        try
        {
            if (command.Parent is null && FirstArgument(command, rest) is { } unknown)
            {
                terminal.Error.Write($"Error: unknown command \"{unknown}\" for \"{root.Name}\"{Suggestions(root, unknown)}\nRun '{root.Name} --help' for usage.\n");
                return ExitCode.Error;
            }
            FlagSet flags = command.AllFlags();
            flags.Parse(rest);
            if (command.Run is null)
                throw new HelpRequestedException();
            flags.CheckRequired();
            if (command.CheckArguments?.Invoke(flags.Arguments) is { } complaint)
                throw new UsageException(complaint);
            interruption.IsHandled = command.CleansUp;
            using TRun run = begin(command, flags);
            await command.ExecuteAsync(run);
            return run.Outcome.Code;
        }
        catch (HelpRequestedException)
        {
            terminal.Out.Write(HelpText.Help(command));
            return ExitCode.Success;
        }
        catch (UsageException problem)
        {
            terminal.Error.Write($"Error: {problem.Message}\n{HelpText.Usage(command)}\n");
            return ExitCode.Error;
        }
        catch (ExitException exit)
        {
            terminal.Out.Flush();
            if (exit.Message.Length > 0)
                terminal.Error.Write($"Error: {exit.Message}\n");
            return exit.Code;
        }
        finally
        {
            terminal.Out.Flush();
            terminal.Error.Flush();
        }
    }

    /// <summary>Follows command names down the tree, over flags and their values.</summary>
    public static (Command<TRun> Command, List<string> Words) Find<TRun>(Command<TRun> root, IReadOnlyList<string> words)
        where TRun : CommandRun
    {
        Command<TRun> command = root;
        List<string> rest = [.. words];
        while (command.Children.Count > 0)
        {
            int at = IndexOfArgument(command, rest);
            if (at < 0 || command.FindChild(rest[at]) is not { } child)
                break;
            rest.RemoveAt(at);
            command = child;
        }
        return (command, rest);
    }

    private static string? FirstArgument<TRun>(Command<TRun> command, List<string> words)
        where TRun : CommandRun
    {
        int at = IndexOfArgument(command, words);
        return at < 0 ? null : words[at];
    }

    /// <summary>The first word that is neither a flag nor a flag's value; −1 if there is none.</summary>
    private static int IndexOfArgument<TRun>(Command<TRun> command, List<string> words)
        where TRun : CommandRun
    {
        FlagSet flags = command.AllFlags();
        for (int i = 0; i < words.Count; i++)
        {
            string word = words[i];
            if (word == "--")
                return -1;
            if (!word.StartsWith('-') || word.Length == 1)
                return i;
            bool isLong = word.StartsWith("--", StringComparison.Ordinal);
            Flag? flag = isLong ? flags.Find(word[2..]) ?? FindBelow(command, word[2..]) : word.Length == 2 ? flags.FindShorthand(word[1]) : null;
            bool isAlone = word.Contains('=') || (flag is not null && flag.ValueIfAlone is not null)
                || word is "--help" or "-h" || (!isLong && word.Length > 2);
            if (!isAlone)
                i++;
        }
        return -1;
    }

    /// <summary>A flag may stand before the command that it belongs to.</summary>
    private static Flag? FindBelow<TRun>(Command<TRun> command, string name)
        where TRun : CommandRun =>
        command.Children.Select(child => child.Flags.Find(name) ?? child.PersistentFlags.Find(name)).FirstOrDefault(static flag => flag is not null);

    private static string Suggestions<TRun>(Command<TRun> root, string typed)
        where TRun : CommandRun
    {
        string[] near = [.. root.Children
            .Where(child => !child.IsHidden && (NameSuggestion.Distance(typed, child.Name) <= 2 || child.Name.StartsWith(typed, StringComparison.OrdinalIgnoreCase)))
            .Select(child => $"\t{child.Name}\n")];
        return near.Length == 0 ? "" : "\n\nDid you mean this?\n" + string.Concat(near);
    }
}
