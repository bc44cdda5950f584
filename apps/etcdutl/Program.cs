using Etcd.Archive;
using Etcd.Bolt;
using Etcd.Cli;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Remedies;
using Etcd.Protocol.Wire;
using Etcdutl.Commands;

namespace Etcdutl;

/// <summary>The command line tool for the files of stopped members.</summary>
internal static class Program
{
    public static Task<int> Main(string[] arguments) => ConsoleProgram.RunAsync(arguments, RunAsync);

    /// <summary>Runs one command line; the part of <see cref="Main"/> that tests can call.</summary>
    public static Task<int> RunAsync(IReadOnlyList<string> arguments, Terminal terminal, Interruption interruption) =>
        ComplainAsync(terminal, interruption.Token, () => CommandLine.RunAsync(
            RootCommand.Create(), arguments, terminal, interruption, (command, flags) =>
            {
                PathCheck.Apply(command, flags, terminal);
                return new Invocation(flags, terminal, interruption.Token);
            }));

    /// <summary>Runs the work of etcdutl as part of one of etcdctl's commands, with the errors and hints of etcdutl.</summary>
    public static async Task RunInAsync(CommandRun run, Func<Task> work)
    {
        int code = await ComplainAsync(run.Terminal, run.Interrupted, async () =>
        {
            await work();
            return ExitCode.Success;
        });
        run.End(code == ExitCode.Success ? CommandOutcome.Done : CommandOutcome.Failed(code: code));
    }

    /// <summary>Runs a command and turns an error into a line, a hint and an exit code.</summary>
    public static async Task<int> ComplainAsync(Terminal terminal, CancellationToken interrupted, Func<Task<int>> run)
    {
        try
        {
            return await run();
        }
        catch (ArchiveException refused)
        {
            return Complain(terminal, refused.Message, refused.FixForReader);
        }
        catch (FixableException refused)
        {
            return Complain(terminal, refused.Message, refused.Fix);
        }
        catch (CorruptException damage)
        {
            return Complain(terminal, damage.Message, "the file is damaged: use another copy, or restore a snapshot");
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or BoltException or WireFormatException)
        {
            return Complain(terminal, problem.Message, DiskErrors.SimpleFixFor(problem) ?? "");
        }
        catch (OperationCanceledException) when (interrupted.IsCancellationRequested)
        {
            return Complain(terminal, Interruption.Message, "");
        }
        finally
        {
            terminal.Out.Flush();
            terminal.Error.Flush();
        }
    }

    private static int Complain(Terminal terminal, string message, string fix)
    {
        terminal.Out.Flush();
        terminal.Error.Write($"Error: {message}\n");
        if (fix.Length > 0)
            terminal.Error.Write($"hint: {fix}\n");
        return ExitCode.Error;
    }
}
