using System.IO.Enumeration;
using Etcd.Foundation.Files;
using Etcd.Pki.Errors;

namespace Etcd.Pki.Files;

/// <summary>Writes files whole or not at all, with the right mode from the first byte on.</summary>
public static class AtomicFile
{
    // After a random name of eight and three letters.
    private const string LeftoverSuffix = ".tmp";

    /// <summary>0600: private keys.</summary>
    public const UnixFileMode KeyMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>0644: CSRs and the like.</summary>
    public const UnixFileMode PublicMode = KeyMode | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>0664: certificates, as cfssljson asks for; the umask usually makes 0644 of it.</summary>
    public const UnixFileMode CertificateMode = PublicMode | UnixFileMode.GroupWrite;

    /// <summary>Replaces or creates a file: written beside it, synced, renamed over it.</summary>
    /// <param name="path">A symbolic link is followed; the mode of an existing file stays.</param>
    /// <param name="contents">The whole contents.</param>
    /// <param name="mode">For a new file, before the umask.</param>
    /// <exception cref="PkiException">The file cannot be written; nothing has changed.</exception>
    public static void Write(string path, ReadOnlySpan<byte> contents, UnixFileMode mode)
    {
        try
        {
            string target = new FileInfo(path).LinkTarget is null ? path : File.ResolveLinkTarget(path, returnFinalTarget: true)!.FullName;
            if (File.Exists(target) && TryWriteDevice(target, contents))
                return;
            UnixFileMode? keptMode = !OperatingSystem.IsWindows() && File.Exists(target) ? File.GetUnixFileMode(target) : null;
            Replace(target, contents, keptMode, mode);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            throw new PkiException($"open {path}: {InputFile.Reason(error)}");
        }
    }

    /// <summary>As <see cref="Write"/>, also over a read-only file; the file gets the mode that is given.</summary>
    /// <exception cref="PkiException">The file cannot be written; nothing has changed.</exception>
    public static void WriteReadOnly(string path, ReadOnlySpan<byte> contents, UnixFileMode mode)
    {
        try
        {
            Replace(path, contents, keptMode: null, mode);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            throw new PkiException($"open {path}: {InputFile.Reason(error)}");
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
            File.Move(from, to, overwrite: true);
            SyncFolderOf(to);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new PkiException($"rename {from} {to}: {InputFile.Reason(error)}");
        }
    }

    /// <summary>Removes what writes that were killed have left in a folder; such a file may hold half a key.</summary>
    public static void RemoveLeftovers(string folder)
    {
        if (!Directory.Exists(folder))
            return;
        foreach (string leftover in Directory.GetFiles(folder).Where(IsLeftover))
            File.Delete(leftover);
    }

    /// <summary>A name that nobody can guess, so that no link can be waiting there.</summary>
    internal static string DraftOf(string path) => $"{path}.{Path.GetRandomFileName()}{LeftoverSuffix}";

    internal static bool IsLeftover(string path) => FileSystemName.MatchesSimpleExpression($"*.????????.???{LeftoverSuffix}", path);

    // Pipes and devices cannot be replaced by another file. Opening for writing also refuses a read-only file, as writing in place would.
    private static bool TryWriteDevice(string target, ReadOnlySpan<byte> contents)
    {
        using var file = new FileStream(target, FileMode.Open, FileAccess.Write);
        if (file.CanSeek && !target.StartsWith("/dev/", StringComparison.Ordinal))
            return false;
        file.Write(contents);
        return true;
    }

    private static void Replace(string target, ReadOnlySpan<byte> contents, UnixFileMode? keptMode, UnixFileMode mode)
    {
        string beside = DraftOf(target);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = keptMode is null ? mode : mode & KeyMode;
        try
        {
            using (var file = new FileStream(beside, options))
            {
                if (keptMode is { } kept && !OperatingSystem.IsWindows())
                    File.SetUnixFileMode(file.SafeFileHandle, kept);
                file.Write(contents);
                file.Flush(flushToDisk: true);
            }
            File.Move(beside, target, overwrite: true);
            SyncFolderOf(target);
        }
        catch
        {
            File.Delete(beside);
            throw;
        }
    }

    // Without this a power cut could undo a rename and keep a later one: a certificate without its key.
    private static void SyncFolderOf(string path)
    {
        try
        {
            RealFileSystem.Instance.SyncDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        }
        catch (IOException)
        {
            // Some network file systems cannot sync a folder; the file itself is written and synced.
        }
    }
}
