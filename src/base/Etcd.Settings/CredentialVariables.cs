using Etcd.Foundation.Files;

namespace Etcd.Settings;

/// <summary>The secrets and paths among <see cref="ServiceVariables"/> whose value names a credential of systemd, such as
/// <c>VAULT_TOKEN=%d/token</c>. systemd itself passes credentials only as files.</summary>
public static class CredentialVariables
{
    public static IEnumerable<string> Names => ServiceVariables.Secrets.Concat(ServiceVariables.Paths);

    /// <summary>Whether a variable is a secret, or names a file with a secret that does not change by itself.</summary>
    public static bool HoldsSecret(string name) =>
        ServiceVariables.IsSecret(name) || name is "AWS_SHARED_CREDENTIALS_FILE" or "GOOGLE_APPLICATION_CREDENTIALS" or "VAULT_CLIENT_KEY";

    /// <summary>What a variable of this process was set to before it was loaded. Null if that was not a credential.</summary>
    public static string? ReferenceOf(string name) => SystemdCredential.LoadedVariables.GetValueOrDefault(name)?.Reference;

    /// <summary>Loads all of them from the credentials that systemd has given this process.</summary>
    /// <inheritdoc cref="Resolve" path="/exception"/>
    public static void LoadOwn()
    {
        string? folder = Environment.GetEnvironmentVariable(SystemdCredential.FolderVariable);
        foreach (string name in Names)
            Load(name, credential => string.IsNullOrEmpty(folder) ? null : Path.Join(folder, credential));
    }

    /// <summary>Replaces the variable in this process, because the archive's stores read no other place.</summary>
    /// <inheritdoc cref="Resolve" path="/exception"/>
    public static void Load(string name, Func<string, string?> findCredential)
    {
        if (Environment.GetEnvironmentVariable(name) is not { } reference || SystemdCredential.NameIn(reference) is not { } credential)
            return;
        Environment.SetEnvironmentVariable(name, Resolve(name, reference, findCredential));
        IReadOnlyList<string> login = HoldsSecret(name) ? OutsideService.Of(name)!.Login : [];
        SystemdCredential.LoadedVariables[name] =
            new LoadedVariable(reference, [name, .. login], () => UnitCredential.HowToChange(credential));
    }

    /// <returns>For a credential, its content if the variable is a secret, and otherwise its path. Other values stay as they are.</returns>
    /// <exception cref="SettingsException">The credential is missing or is not one line of text.</exception>
    public static string? Resolve(string name, string? value, Func<string, string?> findCredential)
    {
        if (value is null || SystemdCredential.NameIn(value) is not { } credential || !Names.Contains(name))
            return value;
        if (findCredential(credential) is not { } path || !File.Exists(path))
        {
            throw new SettingsException(
                $"{name} names the credential {credential}, and no LoadCredentialEncrypted={credential}:PATH of a unit has loaded it");
        }
        if (!ServiceVariables.IsSecret(name))
            return path;
        string secret = EnvironmentFile.ReadText(path).Trim();
        return secret.Length > 0 && !secret.Any(char.IsControl)
            ? secret
            : throw new SettingsException($"the credential {credential} must hold only the value of {name}, on one line");
    }
}
