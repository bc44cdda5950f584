using Etcd.Protocol.Security;
using static Etcd.Doctor.Security.Observation;
using Kind = Etcd.Protocol.Security.DiskSecret.Types.Kind;

namespace Etcd.Doctor.Security.Rules;

/// <summary>Says what a thief could do with a member's disk.</summary>
/// <remarks>A machine needs a TPM, Vault or a token to pass. So it fails only for a member that seals its keys, and is otherwise a
/// warning.</remarks>
internal static class StolenDiskRule
{
    private const string ProtectKeys =
        "encrypt the private keys: with --seal-keys on a managed member under Linux, or else --key-password-file";

    private static readonly (Kind Kind, string Effect, string Fix)[] s_kinds =
    [
        (Kind.KeySource, "decrypt the data and the sealed keys", "bind the key, the PIN or Vault's token to a TPM, or keep it in memory"),
        (Kind.KeyPassword, "decrypt the private keys", "bind the password to a TPM"),
        (Kind.RootKey, "act as root", ProtectKeys),
        (Kind.TlsKey, "pose as this member", ProtectKeys),
        (Kind.AuditKey, "forge its audit log", ProtectKeys),
        (Kind.ExposedKey, "recover keys from deleted blocks",
            "end the old copies: etcdctl pki rotate (under a company's root, with --ca-request FILE), etcdctl pki retire, "
                + "a restart of each member, and new keys for audit log and tokens"),
        (Kind.StrayKey, "use other keys", "take the other keys off this machine"),
        (Kind.BucketLogin, "read, change or delete the backups",
            "use the machine's identity for the bucket, or bind a new secret to a TPM"),
    ];

    public static Rule Rule { get; } = new("stolen-disk", "A stolen disk opens nothing", [], static cluster => cluster.Each(Judge));

    private static Observation Judge(SecurityFactsResponse report)
    {
        DiskFacts disk = report.Disk;
        string PlacesOf(Kind kind) => string.Join(", ", disk.Secrets.Where(one => one.Kind == kind).Select(static one => one.Place));
        List<(string Effect, string Fix)> found =
            [.. from row in s_kinds where PlacesOf(row.Kind).Length > 0 select ($"{row.Effect} ({PlacesOf(row.Kind)})", row.Fix)];
        if (report.Encryption is not { PlainFiles: 0 })
            found.Insert(0, ("read the data", "encrypt the data"));
        if (found.Count == 0)
        {
            return disk.Secrets.Count > 0
                ? NotChecked($"it found no secret, but cannot judge {string.Join(", ", disk.Secrets.Select(static one => one.Place))}")
                : Passed("its data is encrypted, and its settings and folders have no usable key, PIN, token or password; "
                    + "it cannot see other folders or deleted files");
        }
        return new Observation(
            disk.SealsKeys ? Outcome.Failed : Outcome.Warning,
            $"unless the device is encrypted, a thief could {string.Join("; ", found.Select(static one => one.Effect))}",
            new Fix($"{string.Join("; ", found.Select(static one => one.Fix).Distinct())} (docs/secure/sealed-keys.md)"));
    }
}
