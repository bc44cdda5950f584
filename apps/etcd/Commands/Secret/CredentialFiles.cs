using Etcd.App.Commands.Service;
using Etcd.Foundation;
using Etcd.Hosting.Restarting;
using Etcd.Server.Boot;
using Etcd.Settings;

namespace Etcd.App.Commands.Secret;

/// <summary>Makes and stores the encrypted credentials of the packaged service.</summary>
internal static class CredentialFiles
{
    public const string KeyName = "encryption-key";

    /// <summary>The place of a credential that the unit does not have yet.</summary>
    public static UnitCredential New(string name) => new(name, $"{PackagedService.Folder}/{name}.cred", IsEncrypted: true);

    /// <param name="withoutTpm">What to do on a machine that has none.</param>
    /// <exception cref="BootException">The machine cannot do that.</exception>
    public static byte[] Encrypt(string name, byte[] secret, bool usesTpm, string withoutTpm)
    {
        try
        {
            return CredentialTool.Encrypt(name, secret, usesTpm);
        }
        catch (SettingsException failure) when (usesTpm)
        {
            throw new BootException(
                $"cannot bind the key to a TPM: {failure.Message}",
                CredentialTool.FindMissingTpmLibrary() is { } library
                    ? $"systemd needs {library} for a TPM: {CredentialTool.InstallTpmLibraries}"
                    : $"see whether the machine has one: systemd-creds --tpm2-device=list. Without one, {withoutTpm}");
        }
    }

    /// <summary>Stores a credential, and adds it to the unit. After a crash, the unit loads the old content or the new one.</summary>
    /// <param name="keepsOld">The present file may be the last copy of a key.</param>
    /// <returns>The path of that copy; null if none was made.</returns>
    public static string? Save(UnitCredential credential, byte[] bound, bool keepsOld)
    {
        string? copy = null;
        if (keepsOld && File.Exists(credential.Path) && File.ReadAllBytes(credential.Path) is var old && !old.AsSpan().SequenceEqual(bound))
            PublicFile.Write(copy = $"{credential.Path}.old-{TimeProvider.System.GetUtcNow():yyyyMMdd-HHmmss.fff}", old);
        PublicFile.Write(credential.Path, bound);
        if (UnitCredential.Find(ServerLaunch.UsualUnit, credential.Name) != credential)
        {
            string path = $"{PackagedService.DropIns}/{(credential.Name == KeyName ? "key" : credential.Name)}.conf";
            // The operator may have a drop-in of that name.
            string text = (File.Exists(path) ? EnvironmentFile.ReadText(path) + "\n" : "")
                + $"[Service]\nLoadCredentialEncrypted={SettingsValue.ForUnitLine($"{credential.Name}:{credential.Path}")}\n";
            PublicFile.Write(path, text);
        }
        return copy;
    }
}
