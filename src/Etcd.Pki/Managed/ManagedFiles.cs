using System.Text;
using Etcd.Foundation.Files;
using Etcd.Pki.Errors;
using Etcd.Pki.Files;
using Etcd.Pki.Keys;
using static Etcd.Pki.Files.FileReplacement;

namespace Etcd.Pki.Managed;

/// <summary>Reads and replaces the small files of a managed cluster: keys, certificates, bundles and a member's record.</summary>
/// <remarks>Thread-safe. Methods throw <see cref="PkiException"/> when the disk fails. Symbolic links are followed.</remarks>
internal sealed class ManagedFiles(IFileSystem disk)
{
    private const UnixFileMode AnyFolder =
        FilePermissions.Shared | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    public static ManagedFiles Real { get; } = new(RealFileSystem.Instance);

    public bool Exists(string path) => disk.FileExists(path);

    /// <summary>However it was saved; see <see cref="TextFile.DecodePem"/>.</summary>
    public string ReadText(string path)
    {
        try
        {
            using IFile file = disk.OpenFile(path, FileOpenMode.Read);
            byte[] bytes = new byte[Math.Min(file.Length, InputFile.LargestBytes)];
            return TextFile.DecodePem(bytes[..file.Read(0, bytes)]);
        }
        catch (Exception error) when (IsOfDisk(error))
        {
            throw new PkiException($"open {path}: {ReasonOf(error)}", InputFile.CureFor(path, error));
        }
    }

    /// <summary>Whole or not at all, and on disk when it returns. A file that exists keeps its owner and mode, if this user may.</summary>
    public void Write(string path, string text, UnixFileMode mode) => Replace(path, text, mode, keepsRights: true);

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
        Replace(path, text, AtomicFile.PublicMode, keepsRights: false);
        return true;
    }

    /// <summary>Private keys are made where they are used, and once.</summary>
    public PrivateKey ReadOrCreateKey(string path)
    {
        if (!Exists(path))
            CreateKey(path);
        string text = ReadText(path);
        PlainKey.Require(text, path);
        try
        {
            return PrivateKeyReader.Read(text);
        }
        catch (PkiException error)
        {
            throw new PkiException($"{path} is not a usable key: {error.Message}", $"remove it, and a new one is made: rm {path}");
        }
    }

    /// <summary>As PKCS#8, the only form that Java reads.</summary>
    public void CreateKey(string path)
    {
        CreateFolder(FolderOf(path));
        using PrivateKey key = PrivateKey.Generate(KeySpec.Default);
        Write(path, key.ToPkcs8Pem(), AtomicFile.KeyMode);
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
            throw new PkiException($"remove a file in {folder}: {ReasonOf(error)}");
        }
    }

    private void Replace(string path, string text, UnixFileMode mode, bool keepsRights)
    {
        try
        {
            FileReplacement.Replace(disk, disk.ResolvePath(path), Encoding.UTF8.GetBytes(text), mode, keepsRights);
        }
        catch (Exception error) when (IsOfDisk(error))
        {
            throw new PkiException($"open {path}: {ReasonOf(error)}");
        }
    }
}
