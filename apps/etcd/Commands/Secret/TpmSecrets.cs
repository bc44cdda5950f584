using System.Text;
using Etcd.Cli;
using Etcd.Encryption.Sources;
using Etcd.Enrollment.Joining;
using Etcd.Foundation.Platform;
using Etcd.Hosting.Configuration;
using Etcd.Restoring;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.App.Commands.Secret;

/// <summary>The part of <c>etcd init</c> and <c>join</c> that <c>--tpm</c> adds: the key file and the secrets of the shell become
/// credentials of the service, which only this machine's TPM decrypts.</summary>
/// <param name="keyFile">Null if the key is in Vault.</param>
internal sealed class TpmSecrets(string? keyFile, CommandRun run)
{
    public const string FlagName = "tpm", KeySource = $"{Scheme}%d/{KeyName}";

    private const string Scheme = "file:", KeyName = CredentialFiles.KeyName;

    private readonly Dictionary<UnitCredential, byte[]> _unsaved = [];

    public static Flag NewFlag() => Flag.Bool(
        FlagName, value: false, "bind the key of --encryption-key file:PATH, Vault's token and the bucket's secret to this machine's TPM");

    /// <summary>The value that a bound variable has in the settings.</summary>
    public static string ReferenceTo(string variable) => $"%d/{variable}";

    /// <summary>Puts the credential in the place of the plan's first key, if that is a file.</summary>
    /// <returns>Null without the flag.</returns>
    /// <exception cref="UsageException">The other flags do not fit.</exception>
    public static TpmSecrets? TakeFrom(MemberPlan plan, CommandRun run)
    {
        if (!run.Flags.IsOn(FlagName))
            return null;
        if (plan.Directory.Length > 0)
            throw new UsageException("--tpm cannot be used with --dir: only the packaged service gets the key from systemd");
        string[] sources = plan.Settings.GetValueOrDefault(SharedSettings.Key, "").Split(',');
        if (sources[0].StartsWith($"{Scheme}/", StringComparison.Ordinal))
        {
            plan.Settings[SharedSettings.Key] = string.Join(',', [KeySource, .. sources[1..]]);
            return new TpmSecrets(sources[0][Scheme.Length..], run);
        }
        // Without the flag for the key, a new member gets the cluster's.
        bool mayUseToken = sources[0].Split(':')[0] is "" or "vault" && !sources[0].Contains("token-file=", StringComparison.Ordinal);
        return mayUseToken && run.Terminal.Environment.ContainsKey("VAULT_TOKEN")
            ? new TpmSecrets(keyFile: null, run)
            : throw new UsageException("--tpm needs the key in a file or a pipe: --encryption-key file:PATH; or Vault, with VAULT_TOKEN");
    }

    /// <summary>Tries the TPM, and lets this command use the key. Like <see cref="BindVariable"/>, it writes nothing.</summary>
    /// <exception cref="BootException">The machine has no usable TPM.</exception>
    public void BindKey()
    {
        if (keyFile is null)
        {
            Encrypt(KeyName, "trial"u8.ToArray());
            return;
        }
        Bind(KeyName, KeySources.ReadDailyKeyFile(keyFile));
        WarnIfOnDisk(keyFile, run);
    }

    public void BindVariable(string name, string value)
    {
        bool isFile = !ServiceVariables.IsSecret(name);
        Bind(name, Encoding.UTF8.GetBytes(isFile ? EnvironmentFile.ReadText(value) : value));
        if (isFile)
            WarnIfOnDisk(value, run);
    }

    /// <summary>Stores the credentials, and adds them to the unit.</summary>
    public void Save()
    {
        foreach ((UnitCredential credential, byte[] bound) in _unsaved)
        {
            CredentialFiles.Save(credential, bound, keepsOld: credential.Name == KeyName);
            run.Note($"note: {credential.Path} works only with this machine's TPM. Keep its secret elsewhere, for joins and restores");
        }
        _unsaved.Clear();
    }

    public static void WarnIfOnDisk(string path, CommandRun run)
    {
        if (!MemoryFiles.Has(path))
            run.Note($"warning: {path} is on a disk, where a thief can find it even after its deletion; use a file in /run or a pipe");
    }

    private static byte[] Encrypt(string name, byte[] secret) =>
        CredentialFiles.Encrypt(name, secret, usesTpm: true, withoutTpm: "keep the key in Vault or in a token");

    private void Bind(string name, byte[] plain)
    {
        UnitCredential credential = CredentialFiles.New(name);
        bool isBound = credential.NeedsTpm() == true && credential.FindBootRegisters() is [] && credential.Holds(plain);
        _unsaved[credential] = isBound ? File.ReadAllBytes(credential.Path) : Encrypt(name, plain);
        ServiceCredentials.Offer(name, plain);
    }
}
