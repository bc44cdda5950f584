using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.Versioning;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Foundation.Platform;

namespace Etcdctl.Cli;

/// <summary>Runs the user's command on the same terminal.</summary>
internal static class ChildProcess
{
    // Long enough for a database or a shell script to shut down in order.
    private static readonly TimeSpan s_timeToEnd = TimeSpan.FromSeconds(10);

    /// <summary>Runs the command and waits until it ends.</summary>
    /// <param name="stopping">When cancelled, the command is asked to end, and killed if it does not.</param>
    /// <param name="cancellationToken">Ends the waiting. The command continues.</param>
    public static async Task<ChildEnd> RunAsync(
        Terminal terminal, IReadOnlyList<string> command, IReadOnlyDictionary<string, string> variables,
        CancellationToken stopping, CancellationToken cancellationToken)
    {
        terminal.Out.Flush();
        try
        {
            int exitCode = Os.IsLinux && terminal.IsConsole && NeedsBytes(terminal, command, variables)
                ? await RunWithBytesAsync(terminal, command, variables, stopping, cancellationToken)
                : await RunWithTextAsync(terminal, command, variables, stopping, cancellationToken);
            return new ChildEnd(HasStarted: true, exitCode, exitCode switch
            {
                0 => null,
                // .NET reports death by a signal as 128 + its number.
                > 128 and <= 128 + 31 => $"signal: {SignalName(exitCode - 128)}",
                _ => $"exit status {exitCode}",
            });
        }
        catch (Win32Exception problem)
        {
            return new ChildEnd(HasStarted: false, ExitCode.Error, command[0].Contains('/')
                ? $"fork/exec {command[0]}: {problem.Message.ToLowerInvariant()}"
                : $"exec: {GoString.Quote(command[0])}: executable file not found in $PATH");
        }
    }

    private static bool NeedsBytes(Terminal terminal, IReadOnlyList<string> command, IReadOnlyDictionary<string, string> variables) =>
        command.Concat(terminal.Environment.Keys).Concat(terminal.Environment.Values).Concat(variables.Values).Any(GoString.HasRawBytes)
        || PathBytes.InWorkingDirectory() is not null;

    private static async Task<int> RunWithTextAsync(
        Terminal terminal, IReadOnlyList<string> command, IReadOnlyDictionary<string, string> variables,
        CancellationToken stopping, CancellationToken cancellationToken)
    {
        ProcessStartInfo start = Programs.Prepare(command[0], command.Skip(1));
        start.RedirectStandardOutput = start.RedirectStandardError = !terminal.IsConsole;
        foreach ((string name, string value) in variables)
            start.Environment[name] = value;
        using Process process = CoreDumps.AsInherited(() => Process.Start(start)!);
        Task copying = terminal.IsConsole ? Task.CompletedTask : Task.WhenAll(
            CopyAsync(process.StandardOutput.BaseStream, terminal.Out), CopyAsync(process.StandardError.BaseStream, terminal.Error));
        using (stopping.Register(() => Signals.AskToEnd(process)))
        {
            if (!await EndsBeforeAsync(process.WaitForExitAsync, stopping, cancellationToken))
                process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync(cancellationToken);
        }
        await copying;
        return process.ExitCode;
    }

    [SupportedOSPlatform("linux")]
    private static async Task<int> RunWithBytesAsync(
        Terminal terminal, IReadOnlyList<string> command, IReadOnlyDictionary<string, string> variables,
        CancellationToken stopping, CancellationToken cancellationToken)
    {
        // As in Programs, only the absolute folders of PATH count.
        IEnumerable<string> paths = command[0].Contains('/') ? [command[0]]
            : terminal.Environment.GetValueOrDefault("PATH", "").Split(':').Where(Path.IsPathRooted).Select(each => $"{each}/{command[0]}");
        (int id, Task<int> exit) = CoreDumps.AsInherited(() => RawChild.Start(
            paths.Select(GoString.Encode), command.Select(GoString.Encode),
            variables.UnionBy(terminal.Environment, static each => each.Key).Select(static each => GoString.Encode($"{each.Key}={each.Value}"))));
        using (stopping.Register(() => Signals.AskToEnd(id)))
        {
            if (await EndsBeforeAsync(exit.WaitAsync, stopping, cancellationToken))
                return await exit;
        }
        RawChild.Kill(id);
        return await exit.WaitAsync(cancellationToken);
    }

    /// <returns>False: the command was asked to end and did not.</returns>
    private static async Task<bool> EndsBeforeAsync(
        Func<CancellationToken, Task> waitAsync, CancellationToken stopping, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await using CancellationTokenRegistration counting = stopping.Register(() => limit.CancelAfter(s_timeToEnd));
        try
        {
            await waitAsync(limit.Token);
            return true;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }

    // The names that Go prints.
    private static string SignalName(int signal) => signal switch
    {
        1 => "hangup",
        2 => "interrupt",
        3 => "quit",
        6 => "aborted",
        9 => "killed",
        11 => "segmentation fault",
        13 => "broken pipe",
        15 => "terminated",
        _ => $"signal {signal}",
    };

    private static async Task CopyAsync(Stream from, ByteWriter to)
    {
        byte[] buffer = new byte[4096];
        int read;
        while ((read = await from.ReadAsync(buffer)) > 0)
        {
            to.Write(buffer.AsSpan(0, read));
            to.Flush();
        }
    }
}

/// <summary>How a command ended.</summary>
/// <param name="ExitCode">The command's exit code, or 128 plus the number of the signal that ended it, as in shells.</param>
/// <param name="Problem">Null if it ended with 0, otherwise Go's text about its end.</param>
internal readonly record struct ChildEnd(bool HasStarted, int ExitCode, string? Problem);
