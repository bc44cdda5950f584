using System.Text;
using Etcd.Cli;
using Etcd.Encryption.Sources;
using Etcd.Enrollment.Joining;
using Etcd.Foundation.Files;
using Etcd.Hosting.Configuration;
using Etcd.Pki.Cluster;
using Etcd.Pki.Files;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.App.Commands;

/// <summary>The part of <c>etcd init</c> and <c>join</c> that <c>--tpm</c> adds: the key file becomes a credential of the service, which
/// only this machine's TPM decrypts.</summary>
internal sealed class TpmKey(string keyFile, CommandRun run)
{
    public const string FlagName = "tpm", Source = $"{Scheme}%d/{Name}";

    private const string Scheme = "file:", Name = "encryption-key", DropIn = $"{PackagedService.DropIns}/key.conf";

    private static readonly UnitCredential s_credential = new(Name, $"{PackagedService.Folder}/{Name}.cred", IsEncrypted: true);

    public static Flag NewFlag() =>
        Flag.Bool(FlagName, value: false, "bind the key of --encryption-key file:PATH to this machine's TPM, so that the file can go");

    /// <summary>Puts the credential in the place of the plan's first key.</summary>
    /// <returns>Null without the flag.</returns>
    /// <exception cref="UsageException">The other flags do not fit.</exception>
    public static TpmKey? TakeFrom(MemberPlan plan, CommandRun run)
    {
        if (!run.Flags.IsOn(FlagName))
            return null;
        if (plan.Directory.Length > 0)
            throw new UsageException("--tpm cannot be used with --dir: only the packaged service gets the key from systemd");
        string[] sources = plan.Settings.GetValueOrDefault(SharedSettings.Key, "").Split(',');
        if (!sources[0].StartsWith($"{Scheme}/", StringComparison.Ordinal))
            throw new UsageException("--tpm needs the key in a file or a pipe: --encryption-key file:PATH");
        plan.Settings[SharedSettings.Key] = string.Join(',', [Source, .. sources[1..]]);
        return new TpmKey(sources[0][Scheme.Length..], run);
    }

    /// <exception cref="BootException">The machine has no usable TPM; nothing was written.</exception>
    public void Bind()
    {
        byte[] bound;
        try
        {
            bound = s_credential.BindToTpm(KeySources.ReadDailyKeyFile(keyFile));
        }
        catch (SettingsException failure)
        {
            throw new BootException(
                $"cannot bind the key to a TPM: {failure.Message}",
                "see whether the machine has one: systemd-creds --tpm2-device=list. Without one, keep the key in Vault or in a token");
        }
        // It may be the last copy of an earlier member's key.
        if (File.Exists(s_credential.Path))
            File.Copy(s_credential.Path, $"{s_credential.Path}.old-{TimeProvider.System.GetUtcNow():yyyyMMdd-HHmmss.fff}");
        AtomicFile.Write(s_credential.Path, bound, AtomicFile.PublicMode);
        // Whatever root's umask, because the member reads the header to tell doctor that the key is bound.
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(s_credential.Path, AtomicFile.PublicMode);
        ClusterSetup.CreateFolder(PackagedService.DropIns);
        string text = $"[Service]\nLoadCredentialEncrypted={Name}:{s_credential.Path}\n";
        AtomicFile.Write(DropIn, Encoding.UTF8.GetBytes(text), AtomicFile.PublicMode);
        run.Note($"note: {s_credential.Path} works only with this machine's TPM. Keep the key elsewhere, for joins and restores");
        if (!MemoryFiles.Has(keyFile))
            run.Note($"warning: {keyFile} is on a disk, where a thief can find it even after its deletion; use a file in /run or a pipe");
    }
}
