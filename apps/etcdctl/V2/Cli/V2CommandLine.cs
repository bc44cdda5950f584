using Etcd.Cli;
using Etcd.Client.V2;
using Etcd.Foundation;
using Etcdctl.Cli;
using Etcdctl.Commands;

namespace Etcdctl.V2.Cli;

/// <summary>Finds the command that a line of the v2 form means and runs it.</summary>
internal static class V2CommandLine
{
    /// <returns>The exit code, see <see cref="V2ExitCode"/>.</returns>
    public static async Task<int> RunAsync(V2Command root, IReadOnlyList<string> words, Terminal terminal, Interruption interruption)
    {
        try
        {
            var globals = new FlagSet(FlagSyntax.GoFlag);
            globals.Add(root.Flags);
            if (!TryParse(() => globals.Parse(words), "Incorrect Usage. ", V2HelpText.OfProgram(root), terminal))
                return V2ExitCode.BadArguments;
            if (globals.IsOn("version"))
            {
                terminal.Out.Write($"etcdctl version: {UtilityCommands.Version}\nAPI version: 2\n{BuildInfo.AllLines}");
                return V2ExitCode.Success;
            }
            if (globals.Arguments.Count == 0 || globals.IsOn("help"))
            {
                terminal.Out.Write(V2HelpText.OfProgram(root));
                return V2ExitCode.Success;
            }
            return await RunAsync(root, globals, root, "", globals.Arguments, terminal, interruption);
        }
        finally
        {
            terminal.Out.Flush();
            terminal.Error.Flush();
        }
    }

    private static async Task<int> RunAsync(
        V2Command root, FlagSet globals, V2Command family, string path, IReadOnlyList<string> words, Terminal terminal, Interruption interruption)
    {
        if (words[0] is "help" or "h")
            return Help(root, family, path, words.Skip(1).FirstOrDefault(), terminal);
        if (Array.Find(family.Children, child => child.Name == words[0]) is not { } command)
            return Unknown(words[0], terminal);
        string[] rest = [.. words.Skip(1)];
        string name = path + command.Name;
        string help = command.Run is null ? V2HelpText.OfFamily(command) : V2HelpText.OfCommand(name, command);
        var flags = new FlagSet(command.Run is null ? FlagSyntax.GoFlag : FlagSyntax.GoFlagAnywhere);
        flags.Add([.. command.Flags, V2HelpText.HelpFlag()]);
        if (!TryParse(
            () => flags.Parse(rest, command.MostArguments),
            command.Run is null ? "Incorrect Usage. " : "Incorrect Usage: ", help, terminal))
        {
            return V2ExitCode.BadArguments;
        }
        if (flags.IsOn("help") || (command.Run is null && flags.Arguments.Count == 0))
        {
            terminal.Out.Write(help);
            return V2ExitCode.Success;
        }
        return command.Run is null
            ? await RunAsync(root, globals, command, name + " ", flags.Arguments, terminal, interruption)
            : await RunAsync(new V2Run(command, flags, globals, terminal, interruption));
    }

    private static async Task<int> RunAsync(V2Run run)
    {
        Terminal terminal = run.Terminal;
        try
        {
            if ((PathCheck.Find(run.Globals, terminal) ?? PathCheck.Find(run.Flags, terminal)) is { } notText)
                throw V2Run.Refused(notText);
            using (run)
                await run.Command.Run!(run);
            return V2ExitCode.Success;
        }
        catch (ExitException exit)
        {
            terminal.Out.Flush();
            if (exit.Message.Length > 0)
                terminal.Error.Write(exit.Message + "\n");
            return exit.Code;
        }
        catch (V2Exception problem)
        {
            terminal.Out.Flush();
            terminal.Error.Write(run.Command.IsPlainSpoken ? problem.Message + "\n" : V2Run.Describe(problem) + "\n");
            return run.Command.IsPlainSpoken ? V2ExitCode.BadArguments : V2ExitCode.ServerError;
        }
        catch (OperationCanceledException) when (run.Interrupted.IsCancellationRequested)
        {
            return V2ExitCode.Success;
        }
    }

    private static bool TryParse(Action parse, string prefix, string help, Terminal terminal)
    {
        try
        {
            parse();
            return true;
        }
        catch (UsageException problem)
        {
            terminal.Out.Write($"{prefix}{problem.Message}\n\n{help}");
            terminal.Error.Write(problem.Message + "\n");
            return false;
        }
    }

    private static int Help(V2Command root, V2Command family, string path, string? topic, Terminal terminal)
    {
        V2Command? command = topic is null ? family : Array.Find(family.Children, child => child.Name == topic);
        if (command is null)
            return Unknown(topic!, terminal);
        terminal.Out.Write(
            command == root ? V2HelpText.OfProgram(root) : command.Run is null ? V2HelpText.OfFamily(command) : V2HelpText.OfCommand(path + command.Name, command));
        return V2ExitCode.Success;
    }

    private static int Unknown(string topic, Terminal terminal)
    {
        terminal.Error.Write($"No help topic for '{topic}'\n");
        if (topic == "import")
            terminal.Error.Write("hint: import read snapshots of etcd 0.4 and went with etcdctl 3.1; to copy keys, read them with `get` and write them with `set`\n");
        return V2ExitCode.UnknownCommand;
    }
}

/// <summary>Exit codes of the v2 form; scripts rely on them.</summary>
internal static class V2ExitCode
{
    public const int Success = 0;
    public const int BadArguments = 1;
    public const int BadConnection = 2;
    public const int UnknownCommand = 3;
    public const int ServerError = 4;
    public const int ClusterNotHealthy = 5;
}
