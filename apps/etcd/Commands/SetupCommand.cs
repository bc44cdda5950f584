using Etcd.App.Commands.Adopt;
using Etcd.App.Commands.Check;
using Etcd.App.Commands.Init;
using Etcd.App.Commands.Join;
using Etcd.App.Commands.Rehearse;
using Etcd.App.Commands.Secret;
using Etcd.Bolt;
using Etcd.Cli;
using Etcd.Cryptography;
using Etcd.Foundation;
using Etcd.Foundation.Platform;
using Etcd.Hosting;
using Etcd.Restoring.Offline;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.App.Commands;

/// <summary>Runs <c>etcd init</c> and the other commands that work on a member's files, and gives each failure its fix.</summary>
internal static class SetupCommand
{
    /// <param name="arguments">From the command's name on.</param>
    /// <returns>The exit code.</returns>
    /// <exception cref="BootException">Nothing usable was set up.</exception>
    public static async Task<int> RunAsync(IReadOnlyList<string> arguments, Terminal terminal, CancellationToken cancellationToken)
    {
        Command<CommandRun> command = arguments[0] switch
        {
            "init" => InitCommand.Create(),
            "join" => JoinCommand.Create(),
            "adopt" => AdoptCommand.Create(),
            "rehearse" => RehearseCommand.Create(),
            "secret" => SecretCommand.Create(),
            _ => CheckCommand.Create(),
        };
        new Command<CommandRun> { Use = "etcd", Short = "", IsOwn = true }
            .Add(command.With(Flag.Text("write-out", "simple", "the output format: simple or json", 'w')));
        using var run = new CommandRun(command.AllFlags(), terminal, cancellationToken);
        try
        {
            run.Flags.Parse([.. arguments.Skip(1)]);
            run.RequireSimpleOrJson();
            if (!Os.IsLinux && arguments[0] is "adopt" or "rehearse" or "secret")
                throw new BootException($"{command.Path} works only on Linux", "run it on the member's machine");
            if (!OpenSslLibrary.IsPresent && !(arguments[0] == "check" && run.Flags.IsOn(CheckCommand.Paths)))
                throw new BootException(OpenSslLibrary.Problem, OpenSslLibrary.Fix);
            await command.ExecuteAsync(run);
        }
        catch (HelpRequestedException)
        {
            terminal.Out.Write($"{command.Short}\n\n{HelpText.Usage(command)}");
        }
        catch (Exception problem) when (problem is not (BootException or OperationCanceledException))
        {
            throw Explain(problem, $"see '{command.Path} --help'");
        }
        finally
        {
            terminal.Error.Flush();
            terminal.Out.Flush();
        }
        return run.Outcome.Code;
    }

    /// <summary>Writes a line to standard error at once.</summary>
    public static void Note(this CommandRun run, string line)
    {
        run.Terminal.Error.WriteLine(line);
        run.Terminal.Error.Flush();
    }

    /// <summary>An empty value is a script's unset variable, and must not count as the default.</summary>
    public static void RejectEmpty(this CommandRun run, params string[] flags)
    {
        if (flags.FirstOrDefault(flag => run.Flags.IsChanged(flag) && run.Flags.Text(flag).Length == 0) is { } empty)
            throw new BootException($"--{empty} is empty", "give it a value, or leave the flag out");
    }

    /// <param name="seeHelp">The fix for a mistake in the flags.</param>
    private static BootException Explain(Exception problem, string seeHelp) => problem switch
    {
        UsageException or ExitException or SettingsException => new(problem.Message, seeHelp, cause: problem),
        OfflineException known => new(known.Message, known.Fix.Length > 0 ? known.Fix : seeHelp, cause: known),
        CorruptException or BoltException => new(problem.Message, "the backup is damaged: use another copy", cause: problem),
        _ => StartFailure.Explain(problem),
    };
}
