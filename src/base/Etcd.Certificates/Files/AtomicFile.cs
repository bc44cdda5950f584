using Etcd.Certificates.Errors;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using static Etcd.Certificates.Files.FileReplacement;

namespace Etcd.Certificates.Files;

/// <summary>Writes files whole or not at all, with the right mode from the first byte on.</summary>
public static class AtomicFile
{
    /// <summary>0600: private keys.</summary>
    public const UnixFileMode KeyMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>0644: CSRs and the like.</summary>
    public const UnixFileMode PublicMode = KeyMode | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>0664: certificates, as cfssljson asks for; the umask usually makes 0644 of it.</summary>
    public const UnixFileMode CertificateMode = PublicMode | UnixFileMode.GroupWrite;

    /// <summary>Replaces or creates a file: written beside it, synced, renamed over it.</summary>
    /// <param name="path">A symbolic link is followed; an existing file keeps its mode and, if this user may, its owner.</param>
    /// <param name="contents">The whole contents.</param>
    /// <param name="mode">For a new file, before the umask.</param>
    /// <exception cref="PkiException">The file cannot be written; nothing has changed.</exception>
    public static void Write(string path, ReadOnlySpan<byte> contents, UnixFileMode mode)
    {
        try
        {
            string target = new FileInfo(path).LinkTarget is null ? path : File.ResolveLinkTarget(path, returnFinalTarget: true)!.FullName;
            if (target != path && target.Contains('\ufffd') && FileStatus.IdentityOf(target) != FileStatus.IdentityOf(path))
                throw new IOException("it is a link to a name that is not UTF-8");
            if (File.Exists(target) && TryWriteDevice(target, contents))
                return;
            Replace(RealFileSystem.Instance, target, contents, mode, keepsRights: true);
        }
        catch (Exception error) when (IsOfDisk(error) || error is ArgumentException)
        {
            throw new PkiException($"open {path}: {ReasonOf(error)}");
        }
    }

    /// <summary>As <see cref="Write"/>, also over a read-only file; the file gets the mode that is given.</summary>
    /// <exception cref="PkiException">The file cannot be written; nothing has changed.</exception>
    public static void WriteReadOnly(string path, ReadOnlySpan<byte> contents, UnixFileMode mode)
    {
        try
        {
            Replace(RealFileSystem.Instance, Path.GetFullPath(path), contents, mode, keepsRights: false);
        }
        catch (Exception error) when (IsOfDisk(error) || error is ArgumentException)
        {
            throw new PkiException($"open {path}: {ReasonOf(error)}");
        }
    }

    /// <summary>As <see cref="Write"/>, but refuses to replace a file.</summary>
    /// <param name="isForced">Replace it after all.</param>
    /// <exception cref="PkiException">The file is there already, or cannot be written.</exception>
    public static void WriteNew(string path, ReadOnlySpan<byte> contents, UnixFileMode mode, bool isForced)
    {
        if (!isForced && File.Exists(path))
            throw new PkiException($"open {path}: file exists", $"{path} is kept as it is; say --force to replace it");
        Write(path, contents, mode);
    }

    /// <summary>Gives a file another name in the same folder, replacing what had that name; on disk when it returns.</summary>
    /// <exception cref="PkiException">It cannot be renamed; nothing has changed.</exception>
    public static void Rename(string from, string to)
    {
        try
        {
            RealFileSystem.Instance.Rename(from, to);
            SyncFolderOf(RealFileSystem.Instance, to);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new PkiException($"rename {from} {to}: {InputFile.Reason(error)}");
        }
    }

    /// <exception cref="PkiException">It cannot be created.</exception>
    public static void CreateFolder(string folder, string? fix = null)
    {
        try
        {
            Directory.CreateDirectory(folder);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new PkiException($"mkdir {folder}: {error.Message}", fix);
        }
    }

    /// <summary>Removes what writes that were killed have left in a folder; such a file may hold half a key.</summary>
    public static void RemoveLeftovers(string folder)
    {
        if (!Directory.Exists(folder))
            return;
        foreach (string leftover in Directory.GetFiles(folder).Where(IsDraft))
            File.Delete(leftover);
    }

    // Pipes and devices cannot be replaced by another file. Opening for writing also refuses a read-only file, as writing in place would.
    private static bool TryWriteDevice(string target, ReadOnlySpan<byte> contents)
    {
        using var file = new FileStream(target, FileMode.Open, FileAccess.Write);
        if (file.CanSeek && !target.StartsWith("/dev/", StringComparison.Ordinal))
            return false;
        file.Write(contents);
        return true;
    }
}
