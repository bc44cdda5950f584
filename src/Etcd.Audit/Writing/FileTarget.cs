using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;

namespace Etcd.Audit.Writing;

/// <summary>The file of <c>--audit-log-path</c>, locked against a second member.</summary>
internal sealed class FileTarget(IFileSystem files, AuditOptions options, TimeProvider clock, Logger log) : ILogTarget
{
    private readonly RotatedFiles _rotated = new(files, options, clock, log);
    private long _length;

    /// <summary>Null after a rotation or a failed sync.</summary>
    public IFile? File { get; private set; }

    public bool IsFull => options.MaxBytes > 0 && _length >= options.MaxBytes;

    public bool IsTorn { get; private set; }

    private string Folder => Path.GetDirectoryName(Path.GetFullPath(options.Path))!;

    public bool Reopen()
    {
        if (File is not null)
        {
            if (IsInPlace())
                return false;
            log.Warn("the audit log was moved, deleted or changed by another program; opening it again", ("path", options.Path));
            Sync();
            Close();
        }
        CreateFolder(Folder);
        IFile file = files.OpenFile(options.Path, FileOpenMode.OpenOrCreate);
        try
        {
            if (!file.TryLock(FileLockKind.OpenFileDescription))
                throw new IOException("another member writes to it");
            files.SyncDirectory(Folder);
            _length = file.Length;
        }
        catch
        {
            file.Dispose();
            throw;
        }
        (File, IsTorn) = (file, _length > 0);
        return true;
    }

    public void Write(ReadOnlySpan<byte> lines)
    {
        try
        {
            File!.Write(_length, lines);
        }
        catch (IOException)
        {
            File!.SetLength(_length); // A full disk takes half a write. If this fails too, the length gives it away.
            throw;
        }
        (_length, IsTorn) = (_length + lines.Length, false);
    }

    public void Sync()
    {
        try
        {
            File?.SyncData();
        }
        catch (IOException failure)
        {
            Close();
            throw new SyncFailedException(failure);
        }
    }

    public void Rotate()
    {
        Close();
        _length = 0;
        _rotated.Add();
    }

    public void RemoveOld() => _rotated.RemoveOld();

    public void Dispose() => Close();

    /// <summary>Only we append to the file, so another length under its name means another file.</summary>
    private bool IsInPlace()
    {
        if (!files.FileExists(options.Path))
            return false;
        try
        {
            using IFile named = files.OpenFile(options.Path, FileOpenMode.Read);
            return named.Length == _length;
        }
        catch (IOException problem)
        {
            // Clients may have taken all file descriptors, and the open file still works then.
            return problem is not (FileNotFoundException or DirectoryNotFoundException);
        }
    }

    private void CreateFolder(string folder)
    {
        if (files.DirectoryExists(folder) || Path.GetDirectoryName(folder) is not { } parent)
            return;
        CreateFolder(parent);
        files.CreateDirectory(folder);
        files.SyncDirectory(parent);
    }

    private void Close()
    {
        File?.Dispose();
        File = null;
    }
}

/// <summary>The kernel may have dropped all that was written since the last sync.</summary>
internal sealed class SyncFailedException(IOException cause) : IOException(cause.Message, cause);
