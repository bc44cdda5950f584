using System.Buffers.Binary;
using Etcd.Foundation;
using Etcd.Foundation.Files;

namespace Etcd.Settings;

/// <summary>The file from which systemd loads one of a unit's credentials.</summary>
public sealed record UnitCredential(string Name, string Path, bool IsEncrypted)
{
    /// <summary>The start of the name of the unit in which <c>etcd check</c> tries the service's credentials.</summary>
    public const string TrialPrefix = "etcd-check-";

    /// <summary>The ids with which an encrypted credential begins, by what decrypts it. The signed kinds also need a signed kernel,
    /// and systemd 262 writes the pinned kind, which names the TPM's root key.</summary>
    private const string TpmId = "0c7cc07b117645919c4b0bea08bc20fe", HostAndTpmId = "93a894094874449090caf2fc93cab553",
        SignedTpmId = "faf7eb9341e3412ca1a436f95a29362f", SignedHostAndTpmId = "af4950a849134eb1a73846304ff30c05",
        PinnedHostAndTpmId = "1414258818a240cd900bce862db5c7b9", HostId = "5a1c6a86df9d4096b1d5a65e0862f19a";

    /// <summary>The header is the id, four sizes of 32 bits, the nonce padded to 8 bytes, and for a TPM a mask of registers.</summary>
    private const int IdBytes = 16, NonceSizeOffset = 24, NonceOffset = 32;

    /// <summary>The firmware, the boot loader and the kernel measure themselves into the first 16 registers (PCRs) of a TPM.</summary>
    private const int BootRegisters = 16;

    /// <returns>Null if the unit that runs this process has none of that name. systemd names their folder after the unit.</returns>
    public static UnitCredential? FindOwn(string name) =>
        Environment.GetEnvironmentVariable(SystemdCredential.FolderVariable) is [_, ..] folder
            ? Find(System.IO.Path.GetFileName(folder), name)
            : null;

    /// <returns>Null if the unit cannot be read, or loads no such credential.</returns>
    public static UnitCredential? Find(string unit, string name) =>
        UnitFiles.TryOpen(unit)?.Credentials.FirstOrDefault(each => each.Name == name);

    /// <summary>The step that gives a credential of this member another secret.</summary>
    public static string HowToChange(string name) => FindUnmanaged(name) is { } path
        ? $"replace {path}, and keep a copy of it"
        : AsRoot(ShellLine.Of($"etcd secret set {name} -"), "secret");

    /// <summary>The step that adds an encryption key to a credential of this member.</summary>
    public static string HowToAddKey(string name) => FindUnmanaged(name) is { } path
        ? $"put both keys into {path}, each on a line of its own"
        : AsRoot(ShellLine.Of($"etcd secret add {name} -"), "key");

    /// <summary>Whether only this machine's TPM decrypts it; null if the file is unreadable or of an unknown kind.</summary>
    public bool? NeedsTpm() => !IsEncrypted ? false : NeedsTpm(ReadBytes());

    /// <summary>The registers that it is bound to and that an update of the firmware, of Secure Boot or of the kernel changes.</summary>
    public int[] FindBootRegisters()
    {
        byte[] bytes = IsEncrypted ? ReadBytes() : [];
        if (NeedsTpm(bytes) != true || bytes.Length < NonceOffset)
            return [];
        long maskOffset = (NonceOffset + BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(NonceSizeOffset)) + 7L) & ~7L;
        return maskOffset + sizeof(ushort) > bytes.Length ? [] :
            [.. Enumerable.Range(0, BootRegisters).Where(register => (bytes[maskOffset + (register / 8)] >> (register % 8) & 1) == 1)];
    }

    /// <summary>Needs root.</summary>
    /// <exception cref="SettingsException">It is missing, or systemd cannot decrypt it.</exception>
    public byte[] Decrypt() => CredentialTool.Decrypt(this);

    /// <returns>Null if this machine cannot decrypt it.</returns>
    public byte[]? TryDecrypt()
    {
        try
        {
            return Decrypt();
        }
        catch (SettingsException)
        {
            return null;
        }
    }

    /// <summary>Whether this machine can decrypt it, and it has that content.</summary>
    public bool Holds(byte[] secret) => TryDecrypt()?.AsSpan().SequenceEqual(secret) == true;

    /// <summary>Reads the values of <c>LoadCredential=</c> or <c>LoadCredentialEncrypted=</c>.</summary>
    internal static IEnumerable<UnitCredential> Parse(IEnumerable<string> values, bool isEncrypted) =>
        from value in values
        let parts = value.Split(':', 2)
        let store = isEncrypted ? "/etc/credstore.encrypted" : "/etc/credstore"
        select new UnitCredential(parts[0], System.IO.Path.Combine(store, parts[^1]), isEncrypted);

    private static string AsRoot(string command, string what) => $"run `{command}` as root, and paste or pipe the {what} into it";

    /// <summary>The file of a credential that <c>etcd secret</c> does not change: a plain one, or one of another unit.</summary>
    private static string? FindUnmanaged(string name)
    {
        string? folder = Environment.GetEnvironmentVariable(SystemdCredential.FolderVariable);
        bool isTrial = folder?.Contains(TrialPrefix, StringComparison.Ordinal) == true;
        UnitCredential? own = isTrial ? null : FindOwn(name), usual = Find(ServerLaunch.UsualUnit, name);
        return own is not null && own != usual ? own.Path : usual is { IsEncrypted: false } ? usual.Path : null;
    }

    private static bool? NeedsTpm(byte[] bytes) => Convert.ToHexStringLower([.. bytes.Take(IdBytes)]) switch
    {
        TpmId or HostAndTpmId or SignedTpmId or SignedHostAndTpmId or PinnedHostAndTpmId => true,
        HostId => false,
        _ => null,
    };

    private byte[] ReadBytes()
    {
        try
        {
            return Convert.FromBase64String(InputLimit.Secret.ReadText(Path));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or FormatException)
        {
            return [];
        }
    }
}
