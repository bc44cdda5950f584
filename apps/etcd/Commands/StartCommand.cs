using Etcd.Cli;

namespace Etcd.App.Commands;

/// <summary><c>etcd NAME start [flags]</c>: its help and its flags, by the rules of Go's cobra and pflag (<c>Etcd.Cli</c>).</summary>
/// <param name="name">The word after <c>etcd</c>.</param>
/// <param name="does">What <c>start</c> does.</param>
/// <param name="flags">In any order.</param>
internal sealed class StartCommand<TOptions>(string name, string does, IReadOnlyList<OptionFlag<TOptions>> flags)
    where TOptions : class, new()
{
    /// <param name="arguments">All after NAME. Flags may stand before and after <c>start</c>.</param>
    public ParsedCommand<TOptions> Read(string[] arguments)
    {
        var options = new TOptions();
        Command<CommandRun> start = new Command<CommandRun> { Use = "start", Short = does, Run = static _ => Task.CompletedTask }.With([.. flags.Select(flag => flag.Create(options))]);
        Command<CommandRun> family = new Command<CommandRun> { Use = name, Short = $"{name} related command" }.Add(start);
        Command<CommandRun> root = new Command<CommandRun> { Use = "etcd", Short = "", ListsGlobalFlags = true }.Add(family);
        (Command<CommandRun> command, List<string> words) = CommandLine.Find(root, [name, .. arguments]);
        FlagSet given = command.AllFlags();
        try
        {
            given.Parse(words); // Compat: Go ignores other words.
        }
        catch (HelpRequestedException)
        {
            return Help(command);
        }
        catch (UsageException problem)
        {
            return new ParsedCommand<TOptions> { Text = $"Error: {problem.Message}. See '{command.Path} --help'.\n", IsRefusal = true };
        }
        if (command != start)
            return Help(command);
        string[] idle = [.. flags.Where(flag => flag.NoEffect is not null && given.IsChanged(flag.Name)).Select(static flag => $"--{flag.Name} has no effect here: {flag.NoEffect}")];
        return new ParsedCommand<TOptions> { Options = options, Notices = idle };
    }

    private static ParsedCommand<TOptions> Help(Command<CommandRun> command) => new() { Text = $"{command.Short}\n\n{HelpText.Usage(command)}" };
}
