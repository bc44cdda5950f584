using Cfssl.Commands;
using Etcd.Certificates.Errors;
using Etcd.Cli;
using Etcd.Cryptography;
using Etcd.Pki.Profiles;
using Etcd.Pki.Signing;
using Etcd.Pki.Text;
using Etcd.Pki.Tools;

namespace Cfssl;

/// <summary>The cfssl command line.</summary>
internal static class CfsslProgram
{
    private const int Success = 0;
    private const int Failure = 1;
    private const int WrongFlags = 2;

    private static readonly ICfsslCommand[] s_commands =
    [
        new BundleCommand(),
        new CertInfoCommand(),
        new CrlCommand(),
        new GenCertCommand(),
        new GenCrlCommand(),
        new GenCsrCommand(),
        new GenKeyCommand(),
        new InfoCommand(),
        new OcspDumpCommand(),
        new OcspRefreshCommand(),
        new OcspServeCommand(),
        new OcspSignCommand(),
        new PrintDefaultsCommand(),
        new RevokeCommand(),
        new ScanCommand(),
        new SelfSignCommand(),
        new ServeCommand(),
        new SignCommand(),
        new VersionCommand(),
    ];

    /// <summary>Runs one command.</summary>
    /// <returns>The exit code: 0, 1 for a failure, 2 for wrong flags.</returns>
    public static async Task<int> RunAsync(IReadOnlyList<string> arguments, ToolConsole console, CancellationToken cancellation)
    {
        if (VersionCommand.IsMeant(arguments))
        {
            VersionCommand.Print(console);
            return Success;
        }
        try
        {
            var flags = new FlagSet(FlagSyntax.GoFlag);
            flags.Parse(arguments);
            IReadOnlyList<string> rest = flags.Arguments;
            if (rest.Count == 0)
                return RefuseCommand("No command is given.", console);
            return s_commands.FirstOrDefault(command => command.Name == rest[0]) is { } command
                ? await RunAsync(command, [.. rest.Skip(1)], console, cancellation)
                : RefuseCommand($"Command {rest[0]} is not defined.", console);
        }
        catch (Exception wrong) when (wrong is UsageException or HelpRequestedException)
        {
            return Explain(wrong, console, () => PrintUsage(console.Error));
        }
    }

    /// <summary>Runs a command that is given, as the programs named after one command do.</summary>
    public static async Task<int> RunAsync(
        ICfsslCommand command, IReadOnlyList<string> arguments, ToolConsole console, CancellationToken cancellation)
    {
        var options = new CfsslOptions();
        try
        {
            IReadOnlyList<string> rest = options.Parse(arguments);
            if (!OpenSslLibrary.IsPresent && command is not (VersionCommand or PrintDefaultsCommand))
                throw new PkiException(OpenSslLibrary.Problem, OpenSslLibrary.Fix);
            var log = new PkiLog(console.Error, options.LogLevel, console.Clock, console.IsInteractive);
            if (!TryReadPolicy(options, console, log, out SigningPolicy? policy))
                return Failure;
            var context = new CommandContext(options, rest, console, log, policy, cancellation);
            HostHints.Write(context, SignRequest.SplitHosts(options.Hosts), "-hostname");
            await command.RunAsync(context);
            return Success;
        }
        catch (Exception wrong) when (wrong is UsageException or HelpRequestedException)
        {
            return Explain(wrong, console, () => PrintUsage(command, options, console.Error));
        }
        catch (PkiException error)
        {
            console.PrintError(Fixes.Complete(error, command, options));
            return Failure;
        }
        catch (QuietFailure)
        {
            return Failure;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return Failure;
        }
    }

    private static bool TryReadPolicy(CfsslOptions options, ToolConsole console, PkiLog log, out SigningPolicy? policy)
    {
        policy = null;
        if (options.Config.Length == 0)
            return true;
        try
        {
            policy = SigningPolicyReader.ReadFile(options.Config, log);
            // A misspelt usage stops only a command that signs with its profile.
            foreach ((string profile, string usage) in policy.UnknownUsages())
                console.Error.Write($"hint: the profile \"{profile}\" has the unknown usage \"{usage}\"; known are: {string.Join(", ", UsageNames.All)}\n");
            return true;
        }
        catch (PkiException error)
        {
            console.Error.Write($"Failed to load config file: {error.Line}\n");
            console.PrintFix(error);
            return false;
        }
    }

    /// <returns>The exit code: asking for help is not a mistake.</returns>
    private static int Explain(Exception wrong, ToolConsole console, Action printUsage)
    {
        if (wrong is UsageException)
            console.Error.Write(wrong.Message + "\n");
        printUsage();
        return wrong is UsageException ? WrongFlags : Success;
    }

    private static int RefuseCommand(string message, ToolConsole console)
    {
        console.Error.Write(message + "\n");
        PrintUsage(console.Error);
        return Failure;
    }

    private static void PrintUsage(TextWriter output)
    {
        output.Write("Usage:\nAvailable commands:\n");
        foreach (ICfsslCommand command in s_commands)
            output.Write($"\t{command.Name,-16}{command.Summary}\n");
        output.Write("cfssl COMMAND -h tells more about one of them.\n");
    }

    private static void PrintUsage(ICfsslCommand command, CfsslOptions options, TextWriter output)
    {
        output.Write($"\tcfssl {command.Name} -- {command.Summary}\n\nUsage of {command.Name}:\n");
        foreach (string line in command.Synopsis)
            output.Write($"        cfssl {line}\n");
        output.Write("\nFlags:\n" + options.Describe([.. command.Flags, "loglevel"]));
    }
}
