using System.Security.Cryptography;
using System.Text;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Pki.Cluster;
using static Etcd.Certificates.Files.FileReplacement;

namespace Etcd.Pki.Managed;

/// <summary>Reads and replaces the small files of a managed cluster: keys, certificates, bundles and a member's record.</summary>
/// <remarks>Thread-safe. Methods throw <see cref="PkiException"/> when the disk fails. Symbolic links are followed.</remarks>
internal sealed class ManagedFiles(IFileSystem disk)
{
    private const UnixFileMode AnyFolder =
        FilePermissions.Shared | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    public static ManagedFiles Real { get; } = new(RealFileSystem.Instance);

    /// <summary>Of the files that hold private keys.</summary>
    public KeyProtection Protection { get; init; } = KeyProtection.None;

    public bool Exists(string path) => disk.FileExists(path);

    /// <summary>However it was saved; see <see cref="TextFile.DecodePem"/>.</summary>
    public string ReadText(string path) => TextFile.DecodePem(ReadBytes(path));

    /// <summary>As they are stored.</summary>
    public byte[] ReadBytes(string path)
    {
        try
        {
            return WholeFile.Read(disk, path, InputFile.LargestBytes);
        }
        catch (Exception error) when (IsOfDisk(error))
        {
            throw new PkiException($"open {path}: {ReasonOf(error)}", InputFile.FixFor(path, error));
        }
    }

    /// <summary>The plain content of a file with private keys.</summary>
    public byte[] ReadSecret(string path)
    {
        try
        {
            return Protection.Unseal(ReadBytes(path), path);
        }
        catch (CryptographicException locked)
        {
            throw new PkiException($"{path} {locked.Message}", "put a copy of that file back; if there is none, delete it");
        }
    }

    /// <inheritdoc cref="ReadSecret"/>
    public string ReadSecretText(string path) => TextFile.DecodePem(ReadSecret(path));

    /// <summary>As <see cref="Write"/>, for a file with private keys.</summary>
    public void WriteSecret(string path, byte[] plain) => Replace(path, Protection.Protect(plain), AtomicFile.KeyMode, keepsRights: true);

    /// <inheritdoc cref="WriteSecret(string, byte[])"/>
    public void WriteSecret(string path, string text) => WriteSecret(path, Encoding.UTF8.GetBytes(text));

    /// <summary>Whole or not at all, and on disk when it returns. A file that exists keeps its owner and mode, if this user may.</summary>
    public void Write(string path, string text, UnixFileMode mode) => Replace(path, Encoding.UTF8.GetBytes(text), mode, keepsRights: true);

    /// <summary>For certificates and bundles, whoever owns them: root may have written one last, and the server owns the folder.</summary>
    /// <returns>False if it has that text already.</returns>
    public bool WritePublic(string path, string text)
    {
        try
        {
            if (ReadText(path) == text)
                return false;
        }
        catch (PkiException)
        {
            // Missing or unreadable, so it is written.
        }
        CreateFolder(FolderOf(path));
        Replace(path, Encoding.UTF8.GetBytes(text), AtomicFile.PublicMode, keepsRights: false);
        return true;
    }

    /// <summary>Private keys are made where they are used, and once.</summary>
    public PrivateKey ReadOrCreateKey(string path, KeySpec type)
    {
        if (!Exists(path))
            CreateKey(path, type);
        return ReadKey(path);
    }

    public PrivateKey ReadKey(string path)
    {
        string text = ReadSecretText(path);
        PlainKey.Require(text, path);
        try
        {
            return PrivateKeyReader.Read(text);
        }
        catch (PkiException error)
        {
            throw error.IsUnsupportedKey() ? error.About($"the key in {path}")
                : new PkiException(
                    $"{path} is not a usable key: {error.Message}", ShellLine.Of($"remove it, and a new one is made: rm {path:path}"));
        }
    }

    /// <summary>As PKCS#8, the only form that Java reads.</summary>
    public void CreateKey(string path, KeySpec type)
    {
        CreateFolder(FolderOf(path));
        using PrivateKey key = PrivateKey.Generate(type);
        WriteSecret(path, key.ToPkcs8Pem());
    }

    /// <summary>With its parents.</summary>
    public void CreateFolder(string folder, UnixFileMode mode = AnyFolder)
    {
        folder = Path.TrimEndingDirectorySeparator(folder);
        if (disk.DirectoryExists(folder))
            return;
        CreateFolder(FolderOf(folder));
        try
        {
            disk.CreateDirectory(folder, mode);
        }
        catch (Exception error) when (IsOfDisk(error))
        {
            throw new PkiException($"mkdir {folder}: {ReasonOf(error)}", $"let this user write to {FolderOf(folder)}");
        }
        SyncFolderOf(disk, folder);
    }

    /// <summary>Deletes what interrupted writes have left in a folder, which may be half a key, and then the given files.</summary>
    public void Clean(string folder, IEnumerable<string> paths)
    {
        try
        {
            foreach (string path in disk.List(folder).Where(IsDraft).Select(name => Path.Combine(folder, name)).Concat(paths))
                disk.DeleteFile(path);
        }
        catch (Exception error) when (IsOfDisk(error))
        {
            throw new PkiException($"remove a file in {folder}: {ReasonOf(error)}", cause: error);
        }
    }

    /// <summary>Within one folder.</summary>
    public void Rename(string from, string to) => ChangeName("rename", from, () => disk.Rename(from, to));

    public void Delete(string path) => ChangeName("remove", path, () => disk.DeleteFile(path));

    private void ChangeName(string verb, string path, Action change)
    {
        try
        {
            change();
        }
        catch (Exception error) when (IsOfDisk(error))
        {
            throw new PkiException($"{verb} {path}: {ReasonOf(error)}", $"let this user write to {FolderOf(path)}", error);
        }
        SyncFolderOf(disk, path);
    }

    private void Replace(string path, byte[] content, UnixFileMode mode, bool keepsRights)
    {
        try
        {
            FileReplacement.Replace(disk, disk.ResolvePath(path), content, mode, keepsRights);
        }
        catch (Exception error) when (IsOfDisk(error))
        {
            throw new PkiException($"open {path}: {ReasonOf(error)}", cause: error);
        }
    }
}
