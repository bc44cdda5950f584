using System.ComponentModel;
using System.Diagnostics;
using Etcd.Foundation.Files;

namespace Etcd.Settings;

/// <summary>The file from which systemd loads one of a unit's credentials.</summary>
public sealed record UnitCredential(string Name, string Path, bool IsEncrypted)
{
    /// <summary>The ids with which an encrypted credential begins, by what decrypts it.</summary>
    private const string TpmId = "0c7cc07b117645919c4b0bea08bc20fe", HostAndTpmId = "93a894094874449090caf2fc93cab553",
        HostId = "5a1c6a86df9d4096b1d5a65e0862f19a";

    /// <summary>Those of the unit that runs this process. systemd names their folder after it.</summary>
    public static IEnumerable<UnitCredential> ListOwn() =>
        Environment.GetEnvironmentVariable(SystemdCredential.FolderVariable) is [_, ..] folder
            ? ServiceUnit.ListCredentials(System.IO.Path.GetFileName(folder))
            : [];

    /// <returns>Null if the unit of this process has none of that name.</returns>
    public static UnitCredential? FindOwn(string name) => ListOwn().LastOrDefault(each => each.Name == name);

    /// <summary>Whether only this machine's TPM decrypts it; null if the file is unreadable or of an unknown kind.</summary>
    public bool? NeedsTpm()
    {
        try
        {
            return !IsEncrypted ? false : Convert.ToHexStringLower([.. Convert.FromBase64String(File.ReadAllText(Path)).Take(16)]) switch
            {
                TpmId or HostAndTpmId => true,
                HostId => false,
                _ => null,
            };
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or FormatException)
        {
            return null;
        }
    }

    /// <summary>The step that gives it another content. The secret of an encrypted one is in no file meanwhile.</summary>
    public string HowToChange() => !IsEncrypted ? $"replace {Path}"
        : "run this as root, with the secret as its input (a pipe, or paste it and press Ctrl-D): systemd-creds encrypt "
            + $"--with-key={(NeedsTpm() == false ? "host" : "host+tpm2")} --name={Name} - {Path} && chmod 644 {Path}";

    /// <summary>Needs root.</summary>
    /// <exception cref="SettingsException">systemd cannot decrypt it.</exception>
    public byte[] Decrypt()
    {
        try
        {
            return RunTool([], "decrypt", Path, "-");
        }
        catch (SettingsException failure)
        {
            throw new SettingsException($"cannot decrypt {Path}: {failure.Message}", failure);
        }
    }

    /// <summary>Whether this machine can decrypt it, and it has that content.</summary>
    public bool Holds(byte[] plain)
    {
        try
        {
            return File.Exists(Path) && Decrypt().AsSpan().SequenceEqual(plain);
        }
        catch (SettingsException)
        {
            return false;
        }
    }

    /// <summary>Makes the content of an encrypted credential that needs both the TPM and root's rights on this machine.</summary>
    /// <exception cref="SettingsException">The machine has no usable TPM.</exception>
    public byte[] BindToTpm(byte[] plain)
    {
        byte[] bound = RunTool(plain, "encrypt", "--with-key=host+tpm2", "-", "-");
        // Encryption can succeed where decryption does not.
        RunTool(bound, "decrypt", "-", "-");
        return bound;
    }

    /// <summary>Reads the values of <c>LoadCredential=</c> or <c>LoadCredentialEncrypted=</c>.</summary>
    internal static IEnumerable<UnitCredential> Parse(IEnumerable<string> values, bool isEncrypted) =>
        from value in values
        let parts = value.Split(':', 2)
        let store = isEncrypted ? "/etc/credstore.encrypted" : "/etc/credstore"
        select new UnitCredential(parts[0], System.IO.Path.Combine(store, parts[^1]), isEncrypted);

    private byte[] RunTool(byte[] input, params string[] arguments)
    {
        var start = new ProcessStartInfo("systemd-creds", [$"--name={Name}", .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        try
        {
            using Process tool = Process.Start(start)!;
            using var output = new MemoryStream();
            tool.StandardInput.BaseStream.Write(input);
            tool.StandardInput.Close();
            tool.StandardOutput.BaseStream.CopyTo(output);
            string error = tool.StandardError.ReadToEnd().Trim().ReplaceLineEndings("; ");
            tool.WaitForExit();
            return tool.ExitCode == 0 ? output.ToArray() : throw new SettingsException($"systemd-creds {arguments[0]}: {error}");
        }
        catch (Exception failure) when (failure is Win32Exception or IOException)
        {
            throw new SettingsException($"cannot run systemd-creds, which comes with systemd 250 and later: {failure.Message}");
        }
    }
}
