using Etcd.Cli;
using Etcd.Encryption;
using Etcd.Encryption.Sources;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Settings;

namespace Etcd.Restoring;

/// <summary><c>--encryption-key</c>, and the server's variable for it.</summary>
internal static class KeyFlag
{
    public const string Name = "encryption-key", Variable = "ETCD_ENCRYPTION_KEY";

    public static Flag Create() => Flag.Text(Name, "", $"keys of encrypted data, as the server's flag takes them (default: ${Variable})");

    /// <summary>For a command that is printed; empty if the flag was not given. A PIN is never printed.</summary>
    public static string Repeat(FlagSet flags) => flags.Text(Name) is { Length: > 0 } keys
        ? ShellLine.Of($" --{Name} {(keys.Contains("pin-value", StringComparison.Ordinal) ? "KEY" : keys)}")
        : "";

    /// <param name="ofMember">Counts if neither flag nor variable is set.</param>
    /// <param name="memberVariables">Count for those of Vault and systemd that the caller has not set.</param>
    public static Keyring Read(CommandRun run, string? ofMember = null, IReadOnlyDictionary<string, string>? memberVariables = null) =>
        Open(run.Terminal, run.Flags.Text(Name), ofMember, memberVariables);

    /// <summary>Falls back on the key of this machine's member. Finding that asks systemd, so it waits until data is encrypted.</summary>
    public static Keyring ReadOrBorrow(CommandRun run)
    {
        bool isGiven = run.Flags.Text(Name).Length > 0 || run.Terminal.Environment.GetValueOrDefault(Variable) is [_, ..];
        return isGiven ? Find() : Keyring.WhenNeeded(Find);

        Keyring Find() => ReadOrBorrow(run, LocalMember.Find(run.Terminal));
    }

    /// <summary>Falls back on the key of a member that the caller has not named. The data may be plain, so that key need not be
    /// usable.</summary>
    public static Keyring ReadOrBorrow(CommandRun run, MemberSettings? member)
    {
        try
        {
            return Read(run, member?[MemberSettings.EncryptionKey], member?.Variables);
        }
        catch (KeyException) when (member is not null)
        {
            return Read(run, ofMember: null, member.Variables);
        }
    }

    /// <inheritdoc cref="Read"/>
    public static Keyring Open(
        Terminal terminal, string given, string? ofMember = null, IReadOnlyDictionary<string, string>? memberVariables = null)
    {
        string?[] choices = [given, terminal.Environment.GetValueOrDefault(Variable), ofMember];
        return SourcesFor(terminal, memberVariables).Open(choices.FirstOrDefault(static choice => !string.IsNullOrEmpty(choice)) ?? "");
    }

    /// <inheritdoc cref="Read" path="/param"/>
    public static KeySources SourcesFor(Terminal terminal, IReadOnlyDictionary<string, string>? memberVariables) => new(name =>
    {
        try
        {
            Func<string, string?> find = terminal.IsConsole ? ServiceCredentials.FindPath : static _ => null;
            string? value = terminal.Environment.GetValueOrDefault(name) ?? memberVariables?.GetValueOrDefault(name);
            return SystemdCredential.NameIn(name) is { } credential ? find(credential) : CredentialVariables.Resolve(name, value, find);
        }
        catch (SettingsException failure)
        {
            string instead = ServiceVariables.Has(name) ? $"export {name}" : "give --encryption-key your copy of the key";
            throw new KeyException(KeyError.Invalid, failure.Message, $"run this as root on the member's machine, or {instead}", failure);
        }
    });
}
