using Etcd.Cli;
using Etcd.Pki.Errors;
using Etcd.Pki.Text;

namespace Etcdctl.Pki;

/// <summary><c>pki</c> and its subcommands: certificates for a cluster.</summary>
internal static class PkiCommands
{
    public static Command Create() => new Command
    {
        Use = "pki <subcommand>",
        Short = "Certificates: set up a cluster with TLS, check certificates, rotate the CA",
        IsOwn = true,
        Long = """
            Makes, checks and replaces the certificates of a cluster.

            up, check, rotate, retire and list look after a whole cluster. init, new-cert, sign, chain, export and
            status are a small CA in a folder, in the ways of etcd-ca. For single certificates with every option
            there is cfssl, which reads and writes the same files.
            """,
        Group = CommandGroup.Utility,
    }.Add(UpCommand.Create(), CheckCommand.Create(), RotateCommand.Create(), RetireCommand.Create(), ListCommand.Create())
        .Add(DepotCommands.All());

    /// <summary>Runs a job of the certificate library. Its errors end the program and print the cure.</summary>
    public static T Guard<T>(Func<T> work)
    {
        try
        {
            return work();
        }
        catch (PkiException refused)
        {
            throw new ExitException(ExitCode.Error, refused.Cure is null ? refused.Message : $"{refused.Message}\nhint: {refused.Cure}");
        }
    }

    /// <inheritdoc cref="Guard{T}"/>
    public static void Guard(Action work) => Guard(() =>
    {
        work();
        return 0;
    });

    /// <summary>Shows the progress of long work, and only at a terminal.</summary>
    public static PkiLog LogOf(Terminal terminal) =>
        terminal.IsConsole && !Console.IsErrorRedirected ? new PkiLog(Console.Error, PkiLogLevel.Warning, TimeProvider.System, isInteractive: true) : PkiLog.Silent;
}
