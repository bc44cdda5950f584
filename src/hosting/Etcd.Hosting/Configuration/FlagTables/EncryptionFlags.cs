using static Etcd.Hosting.Configuration.FlagTables.FlagValues;

namespace Etcd.Hosting.Configuration.FlagTables;

/// <summary>Encryption at rest.</summary>
internal static class EncryptionFlags
{
    private const string Encryption = "Encryption at rest";

    public static IReadOnlyList<Setting> All { get; } =
    [
        // Secret, because it may hold a PIN, or by mistake the key itself.
        Text("encryption-key", Encryption, "",
            "Encrypt the data on disk with the key in file:PATH, vault:MOUNT/KEY or pkcs11:URI. Give all members the same key.\n"
            + "Further keys, after commas, only decrypt.",
            static (o, v) => o.EncryptionKey = v) with { Since = Setting.OnlyHere, IsSecret = true },
        Text("encryption-recovery-key", Encryption, "",
            "file:PATH of an RSA public key or certificate. Its private key, kept offline, can decrypt everything.",
            static (o, v) => o.EncryptionRecoveryKey = v) with { Since = Setting.OnlyHere },
        Bool(SharedSettings.SealKeys, Encryption, fallback: false,
            "With --ca-dir or --managed-dir: store the member's private keys encrypted under --encryption-key.\n"
            + "Set it to false to store sealed keys in plain text again.",
            static (o, v) => o.SealsKeys = v) with { Since = Setting.OnlyHere },
    ];

    /// <returns>Why the server must not start, or null.</returns>
    public static string? Check(ServerOptions options) =>
        options.Proxy.IsOn && (options.EncryptionKey.Length > 0 || options.EncryptionRecoveryKey.Length > 0)
            ? "a proxy stores no data, so it cannot encrypt any; give --encryption-key and --encryption-recovery-key to the members"
        : options.SealsKeys != true ? null
        : string.IsNullOrWhiteSpace(options.EncryptionKey) ? "--seal-keys needs --encryption-key, the key that it seals with"
        : options.CaDir.Length + options.ManagedDir.Length == 0
            ? "--seal-keys is for a member of etcd init, join or adopt; for keys of your own, use --key-password-file"
        : null;
}
