using System.ComponentModel;
using System.Text;
using System.Text.Json;
using Etcd.App.Commands.Check;
using Etcd.App.Commands.Service;
using Etcd.App.Commands.Setup;
using Etcd.Certificates.Files;
using Etcd.Cli;
using Etcd.Foundation.Files;
using Etcd.Foundation.Remedies;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.App.Commands.Secret;

/// <summary><c>etcd secret</c>, which changes the service's credentials (docs/secure/sealed-keys.md#change-a-secret).</summary>
internal static class SecretCommand
{
    private const string Only = "only", Restart = "restart", LoseBackups = "lose-backups";
    private const int MostBytes = 64 * 1024;

    public static Command<CommandRun> Create() => new Command<CommandRun>
    {
        Use = "secret set NAME FILE [NAME FILE]... | add NAME FILE | rebind [flags]",
        Short = """
            Binds a secret of etcd.service to this machine's TPM. It first proves that the member would start with the result, and
            otherwise changes nothing. FILE may be - for standard input.
              set     NAME is encryption-key, key-password, a variable such as VAULT_TOKEN, or a name for %d/NAME in a setting.
                      A new encryption key comes first and encrypts; the present keys stay after it.
              add     puts an encryption key after the present ones, where it only decrypts.
              rebind  binds the present secrets again, if an update of Secure Boot would lock them or they no longer open.
            """,
        Run = RunAsync,
    }.With(
        Flag.Bool(Restart, value: false, "then restart the member, if `etcdctl member ok-to-stop` allows it"),
        Flag.Bool(Only, value: false, "with set, drop the other encryption keys, unless the archive needs them; older snapshots may, too"),
        Flag.Bool(LoseBackups, value: false, "with --only, also drop keys without which a part of the archive cannot be restored"),
        Flag.Bool(TpmSecrets.FlagName, value: true, "use the TPM; without it, a thief of the disk can read the secret"));

    private static async Task RunAsync(CommandRun run)
    {
        string verb = run.Arguments.ToArray() switch
        {
            ["set", _, _, .. var more] when more.Length % 2 == 0 => "set",
            ["add", _, _] => "add",
            ["rebind"] => "rebind",
            _ => throw new UsageException("etcd secret takes set NAME FILE, add NAME FILE, or rebind"),
        };
        if (run.Flags.IsOn(Only) && verb != "set")
            throw new UsageException("--only goes with set");
        if (run.Flags.IsOn(LoseBackups) && !run.Flags.IsOn(Only))
            throw new UsageException($"--{LoseBackups} goes with --only");
        if (!Environment.IsPrivilegedProcess)
            throw new BootException("only root can change the secrets of the etcd service", "run the command with sudo");
        using FileStream exclusive = MemberSetup.Lock(PackagedService.Folder);
        var change = new SecretChange(run.Flags.IsChanged(TpmSecrets.FlagName) ? run.Flags.IsOn(TpmSecrets.FlagName) : null)
        {
            GuardsArchive = run.Flags.IsOn(Only) && !run.Flags.IsOn(LoseBackups),
        };
        if (verb == "rebind")
            change.Rebind();
        foreach (string[] pair in run.Arguments.Skip(1).Chunk(2))
        {
            KeyPlace place = verb == "add" ? KeyPlace.Last : run.Flags.IsOn(Only) ? KeyPlace.Alone : KeyPlace.First;
            change.Set(pair[0], ReadSecret(pair[0], pair[1], run), pair[1] == "-" ? "standard input" : pair[1], place);
        }
        if (run.Flags.IsOn(Only))
            await RequireFinishedRewriteAsync(change, run.Interrupted);
        await ApplyAsync(change, run);
    }

    /// <summary>The trial cannot read the key of a database that a running member has locked.</summary>
    private static async Task RequireFinishedRewriteAsync(SecretChange change, CancellationToken cancellationToken)
    {
        if (change.IsRunning && await LocalEtcdctl.FindObjectionAsync(["encryption", "status"], cancellationToken) is { } status)
        {
            throw new BootException(
                $"a member may still need the other keys:\n{status}", "repeat this when `etcdctl encryption status --wait` has said done");
        }
    }

    private static async Task ApplyAsync(SecretChange change, CommandRun run)
    {
        CheckReport report = await ExplainAsync(change.TryAsync(run.Interrupted));
        bool isSaved = report.IsReady && !change.IsEmpty, isRestarted = false;
        if (isSaved)
        {
            change.Save(run.Terminal.Out.WriteLine);
            report = await ExplainAsync(ServiceVerdict.RunAndRecordAsync(ServerLaunch.UsualUnit, run.Interrupted));
        }
        run.Terminal.Out.Write(report.WarningLines + report.ProblemLines);
        bool isGood = isSaved ? report.WouldStart : report.IsReady;
        run.Terminal.Out.WriteLine(
            !isGood && isSaved ? "The secret is saved, but the member would not start. Do not restart it before `etcd check` passes."
            : !isGood && change.GuardsArchive && report.WouldStart
                ? $"Nothing was changed, because the archive may need the other keys. --{LoseBackups} drops them all the same."
            : !isGood ? "Nothing was changed, because the member's start could not be proved."
            : change.IsEmpty ? "Nothing needs to be bound again."
            : run.Flags.IsOn(Restart) || !change.NeedsRestart ? "The member starts with it."
            : $"The member starts with it, and uses it after: {SystemdService.Command("restart")}");
        run.Terminal.Out.Flush();
        if (isGood && run.Flags.IsOn(Restart))
            isRestarted = await ServiceRestart.RunAsync(change.MemberName, change.IsRunning, run);
        run.Report(json => report.WriteTo(json.Member("changed", isSaved).Member("restarted", isRestarted)));
        run.End(!isGood ? CommandOutcome.Failed()
            : report.IsReady && isRestarted == run.Flags.IsOn(Restart) ? CommandOutcome.Done
            : CommandOutcome.Incomplete());
    }

    private static async Task<CheckReport> ExplainAsync(Task<CheckReport> check)
    {
        try
        {
            return await check;
        }
        catch (Exception failure) when (failure is Win32Exception or JsonException)
        {
            throw new BootException($"cannot check the service: {failure.Message}", "make `etcd check` pass first", cause: failure);
        }
    }

    private static byte[] ReadSecret(string name, string file, CommandRun run)
    {
        bool isTyped = HiddenInput.IsTyped(file, run.Terminal);
        string prompt = $"Paste {name}, which will not be shown, and press Enter and Ctrl-D: ";
        byte[] secret;
        try
        {
            secret = isTyped ? Encoding.UTF8.GetBytes(HiddenInput.Read(run.Terminal, prompt, MostBytes + 1, endsAtEnter: false))
                : file == "-" ? ReadToEnd(run.Terminal.In) : SmallFile.Read(file, MostBytes, out _);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // The word is not repeated, because it may be the secret itself.
            throw new BootException(
                $"cannot read the file for {name}: {InputFile.Reason(failure)}", "name a file, or - for standard input");
        }
        if (secret.Length is 0 or > MostBytes)
        {
            throw new BootException(
                $"the input for {name} {(secret.Length == 0 ? "is empty" : $"has more than {MostBytes} bytes")}",
                "give each secret in a file or a pipe of its own");
        }
        if (file != "-" && !isTyped)
            TpmSecrets.WarnIfOnDisk(file, run);
        return secret;
    }

    private static byte[] ReadToEnd(Stream input)
    {
        byte[] buffer = new byte[MostBytes + 1];
        return buffer[..input.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false)];
    }
}
