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

    /// <summary>Falls back on the key and the variables of this machine's member. Finding them asks systemd, so that waits until they
    /// are needed.</summary>
    public static Keyring ReadOrBorrow(CommandRun run)
    {
        var member = new Lazy<MemberSettings?>(() => LocalMember.Find(run.Terminal));
        return FindNamed(run.Terminal, run.Flags.Text(Name)) is { } keys
            ? SourcesFor(run.Terminal, name => member.Value?.Variables.GetValueOrDefault(name)).Open(keys)
            : Keyring.WhenNeeded(() => ReadOrBorrow(run, member.Value));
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
        Terminal terminal, string given, string? ofMember = null, IReadOnlyDictionary<string, string>? memberVariables = null) =>
        SourcesFor(terminal, memberVariables).Open(FindNamed(terminal, given) ?? ofMember ?? "");

    /// <inheritdoc cref="Read" path="/param"/>
    public static KeySources SourcesFor(Terminal terminal, IReadOnlyDictionary<string, string>? memberVariables) =>
        SourcesFor(terminal, name => memberVariables?.GetValueOrDefault(name));

    /// <returns>The flag's value, or else the variable's; null if both are empty.</returns>
    private static string? FindNamed(Terminal terminal, string given) =>
        (given.Length > 0 ? given : terminal.Environment.GetValueOrDefault(Variable)) is [_, ..] keys ? keys : null;

    private static KeySources SourcesFor(Terminal terminal, Func<string, string?> memberVariable) => new(name =>
    {
        try
        {
            Func<string, string?> find = terminal.IsConsole ? ServiceCredentials.FindPath : static _ => null;
            string? value = terminal.Environment.GetValueOrDefault(name) ?? memberVariable(name);
            return SystemdCredential.NameIn(name) is { } credential ? find(credential) : CredentialVariables.Resolve(name, value, find);
        }
        catch (SettingsException failure)
        {
            string instead = ServiceVariables.Has(name) ? $"export {name}" : "give --encryption-key your copy of the key";
            throw new KeyException(KeyError.Invalid, failure.Message, $"run this as root on the member's machine, or {instead}", failure);
        }
    });
}
