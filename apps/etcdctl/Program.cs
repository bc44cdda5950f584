using System.Security.Authentication;
using Etcd.Certificates.Verifying;
using Etcd.Cli;
using Etcd.Client;
using Etcd.Cryptography;
using Etcdctl.Cli;
using Etcdctl.Commands;
using Etcdctl.V2;
using Etcdctl.V2.Cli;

namespace Etcdctl;

/// <summary>The command line client of etcd's v3 API and, in its old form, of the v2 API.</summary>
internal static class Program
{
    public static Task<int> Main(string[] arguments)
    {
        SystemAuthorities.HideFromFramework();
        return ConsoleProgram.RunAsync(arguments, RunAsync);
    }

    /// <summary>Runs one command line; the part of <see cref="Main"/> that tests can call.</summary>
    public static async Task<int> RunAsync(IReadOnlyList<string> arguments, Terminal terminal, Interruption interruption)
    {
        Invocation? running = null;
        try
        {
            Command root = RootCommand.Create();
            return ApiChoice.IsV2(root, arguments, terminal)
                ? await V2CommandLine.RunAsync(V2Root.Create(), arguments, terminal, interruption)
                : await CommandLine.RunAsync(
                    root, arguments, terminal, interruption,
                    (command, flags) => running = PathCheck.Find(command, flags, terminal) is { } problem
                        ? throw Invocation.BadArguments(problem)
                        : new Invocation(command, flags, terminal, interruption.Token));
        }
        catch (ExitException exit)
        {
            terminal.Error.Write(exit.Message + "\n");
            return exit.Code;
        }
        catch (EtcdClientException refused)
        {
            terminal.Out.Flush();
            terminal.Error.Write($"Error: {await Failure.DescribeAsync(refused, running?.Settings, terminal)}\n");
            return ExitCode.Error;
        }
        catch (AuthenticationException noLibrary) when (!OpenSslLibrary.IsPresent)
        {
            terminal.Error.Write($"Error: {noLibrary.Message}\n");
            return ExitCode.Error;
        }
        catch (OperationCanceledException) when (interruption.Token.IsCancellationRequested)
        {
            terminal.Error.Write($"Error: {Interruption.Message}\n");
            return ExitCode.Error;
        }
        finally
        {
            terminal.Out.Flush();
            terminal.Error.Flush();
        }
    }
}
