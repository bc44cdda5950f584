using System.Security.Cryptography;
using System.Text;
using Etcd.Audit.Format;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Foundation;
using Etcd.Foundation.Files;

namespace Etcd.Audit.Writing;

/// <summary>What the audit log keeps in the data directory, out of reach of those who handle logs: the signing key and the last
/// checkpoint.</summary>
internal sealed class StateDirectory(IFileSystem files, string folder)
{
    private const string KeyName = "signing.key", CheckpointName = "checkpoint";
    private const int MaxFileBytes = 64 << 10;

    public bool HasKey => files.FileExists(Path.Combine(folder, KeyName));

    /// <param name="given">The operator's key file; empty for the member's own.</param>
    public static string KeyPath(string folder, string given) => given.Length > 0 ? given : Path.Combine(folder, KeyName);

    /// <param name="given">The operator's key file; empty for the member's own, which is made if it is missing.</param>
    /// <exception cref="AuditException">The file holds no such key.</exception>
    public SigningKey OpenKey(string given, KeyProtection protection)
    {
        string path = KeyPath(folder, given);
        if (given.Length == 0 && !HasKey)
            Save(KeyName, protection.Protect(Encoding.ASCII.GetBytes(SigningKey.NewPem())));
        string fix = given.Length > 0
            ? ShellLine.Of($"make one with `openssl genpkey -algorithm ed25519 -out {path}`")
            : "delete it to start a new chain";
        if (!files.FileExists(path))
            throw new AuditException($"the audit signing key {path} does not exist", fix);
        try
        {
            return SigningKey.FromPem(protection.Decrypt(TextFile.DecodePem(Read(path)), path))
                ?? throw new AuditException($"the audit signing key {path} is not an Ed25519 private key in PEM", fix);
        }
        catch (CryptographicException locked)
        {
            throw new AuditException(
                $"cannot use the audit signing key {path}", $"it {locked.Message}{(given.Length > 0 ? "" : $". If it is lost, {fix}")}");
        }
    }

    /// <returns>Null before the first.</returns>
    /// <exception cref="AuditException">It is damaged, or of a newer version.</exception>
    public AuditLine? ReadCheckpoint()
    {
        string path = Path.Combine(folder, CheckpointName);
        if (!files.FileExists(path))
            return null;
        if (AuditLine.Parse(Read(path).AsSpan().Trim("\r\n"u8)) is not { } line || !line.HasValidSignature())
            throw new AuditException($"the last audit checkpoint, {path}, is damaged", "delete it to start a new chain");
        return line.Number("version") == Checkpoint.Version ? line : throw new AuditException(
            $"the audit log was last written in format version {line.Number("version")}, which this server does not know",
            $"run the newer server again, or delete {path} to start a new chain");
    }

    public void SaveCheckpoint(ReadOnlySpan<byte> line) => Save(CheckpointName, line);

    private byte[] Read(string path) => WholeFile.Read(files, path, MaxFileBytes);

    private void Save(string name, ReadOnlySpan<byte> content)
    {
        if (!files.DirectoryExists(folder))
        {
            files.CreateDirectory(folder);
            files.SyncDirectory(Path.GetDirectoryName(Path.GetFullPath(folder))!);
        }
        WholeFile.Replace(files, Path.Combine(folder, name), content);
        files.SyncDirectory(folder);
    }
}
