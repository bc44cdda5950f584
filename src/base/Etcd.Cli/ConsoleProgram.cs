using System.Runtime.InteropServices;
using Etcd.Cli.Text;
using Etcd.Foundation.Platform;

namespace Etcd.Cli;

/// <summary>Connects a program to the process that it runs as: arguments, streams, environment, signals.</summary>
public static class ConsoleProgram
{
    /// <param name="arguments">Of Main.</param>
    /// <param name="run">The program; what tests call directly.</param>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(string[] arguments, Func<IReadOnlyList<string>, Terminal, Interruption, Task<int>> run)
    {
        CoreDumps.Forbid();
        using var interruption = new Interruption { Signals = [PosixSignal.SIGINT, PosixSignal.SIGTERM] };
        // There, TLS copies private keys into files, which Ctrl-C must not leave behind.
        if (!Os.IsLinux)
            interruption.Listen();
        var terminal = new Terminal(
            StandardStream.OpenInput(), new ByteWriter(StandardStream.OpenOutput()), new ByteWriter(StandardStream.OpenError()),
            RawArguments.ReadVariables())
        {
            IsConsole = true,
            IsErrorOnScreen = static () => !Console.IsErrorRedirected && Environment.GetEnvironmentVariable("TERM") != "dumb",
            IsInputTyped = static () => !Console.IsInputRedirected,
        };
        try
        {
            return await run(RawArguments.Restore(arguments), terminal, interruption);
        }
        catch (IOException failure)
        {
            // The last flush can fail after a command has handled its own errors.
            terminal.Error.WriteLine($"Error: {failure.Message}");
            terminal.Error.Flush();
            return ExitCode.Error;
        }
    }
}
