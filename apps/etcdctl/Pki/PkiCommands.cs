using Etcd.Certificates.Errors;
using Etcd.Certificates.Keys;
using Etcd.Cli;
using Etcd.Cryptography;
using Etcd.Foundation.Files;
using Etcd.Pki.Cluster;
using Etcd.Pki.Text;
using Etcdctl.Cli;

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

            To begin, run `etcd init` for a new cluster or `etcd adopt` for a running one, whose members then issue
            their certificates themselves. Use up if you must distribute all files yourself. check, rotate, retire
            and list look after a whole cluster.

            The commands marked "etcd-ca" are only for guides and scripts that use that tool. For single certificates
            with every option there is cfssl, which reads and writes the same files.
            """,
        Group = CommandGroup.Utility,
    }.Add(UpCommand.Create(), CheckCommand.Create(), RotateCommand.Create(), RetireCommand.Create(), ListCommand.Create())
        .Add(DepotCommands.All());

    /// <summary>For a command that reads or makes certificates before it connects. Without OpenSSL, .NET would end the process.</summary>
    public static void RequireOpenSsl()
    {
        if (!OpenSslLibrary.IsPresent)
            throw new ExitException(ExitCode.Error, $"{OpenSslLibrary.Problem}\nhint: {OpenSslLibrary.Fix}");
    }

    /// <returns>Null without <c>--key-type</c>.</returns>
    /// <exception cref="ExitException">It is malformed, or this machine cannot make such a key.</exception>
    public static KeySpec? ReadKeyType(FlagSet flags)
    {
        if (!flags.IsChanged(KeyTypes.Flag))
            return null;
        string text = flags.Text(KeyTypes.Flag);
        KeySpec type = KeyTypes.Parse(text) ?? throw Invocation.BadArguments(KeyTypes.Malformed(text));
        Guard(type.Check);
        return type;
    }

    /// <summary>Runs a job of the certificate library. Its errors end the program and print the fix.</summary>
    public static T Guard<T>(Func<T> work)
    {
        try
        {
            return work();
        }
        catch (PkiException refused)
        {
            throw new ExitException(ExitCode.Error, refused.Fix.Length == 0 ? refused.Message : $"{refused.Message}\nhint: {refused.Fix}");
        }
    }

    /// <inheritdoc cref="Guard{T}"/>
    public static void Guard(Action work) => Guard(() =>
    {
        work();
        return 0;
    });

    public static Flag PlainKeyFlag() =>
        Flag.Bool("allow-plain-key", value: false, "write a plain private key to a disk although this machine's member seals its keys");

    /// <summary>For a command that is about to write private keys without a passphrase. Deleting them later would leave them in the
    /// disk's free blocks.</summary>
    /// <param name="folderFlag">The flag that names the folder.</param>
    public static void RejectPlainKeyOnSealedDisk(Invocation invocation, string folder, string folderFlag)
    {
        if (!invocation.Globals.IsOn("allow-plain-key") && PlainKeyNotes.WouldExpose(OwnKey(invocation), folder))
        {
            throw new ExitException(
                ExitCode.Error,
                "this machine's member seals its keys, and the command would leave a plain private key on its disk; nothing was changed. "
                + $"Give {folderFlag} a folder in memory, such as one in /run, or add --allow-plain-key");
        }
    }

    /// <summary>For a command that has written private keys without a passphrase.</summary>
    public static void WarnOnSealedMember(Invocation invocation, IEnumerable<string> keyFiles)
    {
        if (PlainKeyNotes.Add(OwnKey(invocation), keyFiles) is { } warning)
            invocation.Terminal.Error.WriteLine(warning);
    }

    // Commands that do not connect may not read the variables into their flags.
    private static string OwnKey(Invocation invocation) => invocation.Globals.Find("key")?.Value is { Length: > 0 } given
        ? given
        : invocation.Terminal.Environment.GetValueOrDefault("ETCDCTL_KEY", "");

    /// <summary>Shows the progress of long work, and only at a terminal.</summary>
    public static PkiLog LogOf(Terminal terminal) =>
        terminal.IsConsole && !Console.IsErrorRedirected ? new PkiLog(Console.Error, PkiLogLevel.Warning, TimeProvider.System, isInteractive: true) : PkiLog.Silent;
}
