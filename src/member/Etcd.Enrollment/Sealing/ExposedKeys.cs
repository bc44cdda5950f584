using System.Security.Cryptography;
using Etcd.Certificates.Errors;
using Etcd.Cryptography;
using Etcd.Foundation.Files;
using Etcd.Pki.Managed;

namespace Etcd.Enrollment.Sealing;

/// <summary>The list of the keys that were on this disk in plain text before they were sealed. Deleted blocks and backups may still have
/// them.</summary>
/// <remarks>It names keys and not files, because a rotation moves a CA's key between files. It is sealed too, since a hash lets a thief
/// guess a weak secret. Methods throw <see cref="PkiException"/>.</remarks>
internal sealed class ExposedKeys(ManagedFiles files, string folder)
{
    public string ListFile { get; } = Path.Combine(folder, "exposed-keys");

    public void Add(string keyFile) => files.WriteSecret(ListFile, string.Join('\n', Read().Union(HashKeysIn(keyFile))));

    /// <summary>Those of the files that hold a listed key.</summary>
    public string[] Among(IEnumerable<string> keyFiles) => Read() is [_, ..] listed
        ? [.. keyFiles.Where(path => files.Exists(path) && HashKeysIn(path).Intersect(listed).Any())]
        : [];

    private string[] Read() => files.Exists(ListFile) ? files.ReadSecretText(ListFile).Split('\n') : [];

    /// <remarks>A file without a PEM block is the secret of an HMAC.</remarks>
    private IEnumerable<string> HashKeysIn(string keyFile)
    {
        byte[] content = files.ReadSecret(keyFile);
        return PemItem.ReadAll(TextFile.DecodePem(content))
            .Where(static block => block.Label.EndsWith("PRIVATE KEY", StringComparison.Ordinal)).Select(static block => block.Bytes)
            .DefaultIfEmpty(content).Select(static key => Convert.ToHexStringLower(SHA256.HashData(key)));
    }
}
