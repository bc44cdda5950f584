using System.ComponentModel;
using Etcd.Foundation.Platform;

namespace Etcd.Settings;

/// <summary>Encrypts and decrypts credentials with systemd's own tool. It needs root, and throws <see cref="SettingsException"/>.</summary>
public static class CredentialTool
{
    public const string InstallTpmLibraries = "apt-get install tpm2-tools, or dnf install tpm2-tss";

    /// <summary>A register that is left to applications, and is zero after every boot.</summary>
    private const string SpareRegister = "23";

    /// <summary>systemd loads these only when it uses a TPM, so its package does not depend on them.</summary>
    public static IReadOnlyList<string> TpmLibraries { get; } = ["libtss2-esys.so.0", "libtss2-rc.so.0", "libtss2-mu.so.0"];

    /// <returns>Null if all are installed.</returns>
    public static string? FindMissingTpmLibrary() => TpmLibraries.FirstOrDefault(static name => !SharedLibraries.IsInstalled(name));

    /// <summary>Makes the content of a credential that only root on this machine can decrypt, also after any update.</summary>
    /// <param name="usesTpm">It also needs the machine's TPM.</param>
    public static byte[] Encrypt(string name, byte[] secret, bool usesTpm)
    {
        if (!usesTpm)
            return EncryptAndTry(name, secret, "--with-key=host");
        try
        {
            // Without this option, systemd before 258 binds it to the lists of Secure Boot, which routine updates change.
            return EncryptAndTry(name, secret, "--with-key=host+tpm2", "--tpm2-pcrs=");
        }
        catch (SettingsException) when (IsSpareRegisterAsAfterBoot())
        {
            // systemd 252 cannot decrypt what it has bound to no register.
            return EncryptAndTry(name, secret, "--with-key=host+tpm2", $"--tpm2-pcrs={SpareRegister}");
        }
    }

    internal static byte[] Decrypt(UnitCredential credential)
    {
        try
        {
            return Run(credential.Name, [], "decrypt", credential.Path, "-");
        }
        catch (SettingsException failure)
        {
            throw new SettingsException($"cannot decrypt {credential.Path}: {failure.Message}", failure);
        }
    }

    /// <summary>True also where the kernel does not show it.</summary>
    private static bool IsSpareRegisterAsAfterBoot()
    {
        const string Shown = $"/sys/class/tpm/tpm0/pcr-sha256/{SpareRegister}";
        return !File.Exists(Shown) || File.ReadAllText(Shown).Trim().All(static digit => digit == '0');
    }

    /// <summary>Encryption can succeed where decryption does not.</summary>
    private static byte[] EncryptAndTry(string name, byte[] secret, params string[] options)
    {
        byte[] bound = Run(name, secret, ["encrypt", .. options, "-", "-"]);
        return Run(name, bound, "decrypt", "-", "-").AsSpan().SequenceEqual(secret)
            ? bound
            : throw new SettingsException("systemd-creds does not return what it has encrypted");
    }

    private static byte[] Run(string name, byte[] input, params string[] arguments)
    {
        try
        {
            ProgramResult tool = Programs.Run(Programs.Prepare("systemd-creds", [$"--name={name}", .. arguments]), input);
            return tool.ExitCode == 0 ? tool.Output : throw new SettingsException($"systemd-creds {arguments[0]}: {tool.Error}");
        }
        catch (Win32Exception failure)
        {
            throw new SettingsException($"cannot run systemd-creds, which comes with systemd 250 and later: {failure.Message}");
        }
    }
}
