using Etcd.Foundation.Files;

namespace Etcd.Wal.Segments;

/// <summary>Creates a log's folder and first file, so that a crash leaves either no log or a whole one.</summary>
internal static class FirstSegment
{
    public const string DraftFolder = "first" + SegmentPipeline.Suffix;

    /// <summary>The first segment of a log, empty and locked, in a folder where no etcd looks for it.</summary>
    public static IFile Begin(IFileSystem files, string directory, SegmentName name)
    {
        CreateDirectories(files, directory);
        files.CreateDirectory(Path.Combine(directory, DraftFolder));
        IFile file = files.OpenFile(Path.Combine(directory, DraftFolder, name.ToString()), FileOpenMode.OpenOrCreate);
        try
        {
            if (!file.TryLock(FileLockKind.OpenFileDescription) || WriteAheadLog.Exists(files, directory))
                throw new WalException(WalError.Locked, $"fileutil: file already locked: another process is creating {directory}");
            file.SetLength(0);
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    public static void Finish(IFileSystem files, string directory, SegmentName name, IFile file)
    {
        string path = Path.Combine(directory, name.ToString());
        files.Rename(file.Path, path);
        try
        {
            files.DeleteDirectory(Path.Combine(directory, DraftFolder));
            files.SyncDirectory(directory);
        }
        catch (IOException)
        {
            // Without a durable name the log is not there after a power cut, while other members may already count on it.
            files.DeleteFile(path);
            throw;
        }
    }

    private static void CreateDirectories(IFileSystem files, string directory)
    {
        if (files.DirectoryExists(directory) || Path.GetDirectoryName(directory) is not { } parent)
            return;
        CreateDirectories(files, parent);
        files.CreateDirectory(directory);
        try
        {
            files.SyncDirectory(parent);
        }
        catch (IOException)
        {
            files.DeleteDirectory(directory); // It is empty, and the next attempt would take its name for durable.
            throw;
        }
    }
}
