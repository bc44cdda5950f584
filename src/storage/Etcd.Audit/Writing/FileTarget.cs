using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;

namespace Etcd.Audit.Writing;

/// <summary>The file of <c>--audit-log-path</c>, locked against a second member.</summary>
internal sealed class FileTarget(IFileSystem files, AuditOptions options, TimeProvider clock, Logger log) : ILogTarget
{
    private const int NotPermitted = 1; // EPERM

    private static readonly TimeSpan s_rotationRetry = TimeSpan.FromMinutes(1);

    private readonly RotatedFiles _rotated = new(files, options.Path, options.MaxAgeDays, options.MaxBackups);
    private long _length, _renameFailedAt;
    private volatile string? _renameProblem, _deleteProblem, _rightsProblem;

    /// <summary>The file that another program has moved or deleted, until the next one has its rights.</summary>
    private IFile? _moved;

    /// <summary>Null after a rotation or a failed sync.</summary>
    public IFile? File { get; private set; }

    public bool IsFull => options.MaxBytes > 0 && _length >= options.MaxBytes
        && (_renameProblem is null || clock.GetElapsedTime(_renameFailedAt) >= s_rotationRetry);

    /// <summary>Any thread.</summary>
    public string? RotationProblem => _renameProblem ?? _deleteProblem;

    /// <summary>Any thread.</summary>
    public string? RightsProblem => _rightsProblem;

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
            (_moved, File, _renameProblem) = (File, null, null);
        }
        CreateFolder(Folder);
        bool isNew = !files.FileExists(options.Path);
        if (!isNew)
            ForgetMoved(); // It may be the same file, and has the lock then.
        IFile file = Open();
        try
        {
            if (!file.TryLock(FileLockKind.OpenFileDescription))
                throw new IOException("another member writes to it");
            if (isNew)
                KeepRights(file);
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
        try
        {
            _rotated.Add(clock.GetUtcNow());
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            if (_renameProblem is null)
                log.Warn("cannot rotate the audit log; it grows beyond its limit", ("path", options.Path), ("error", problem.Message));
            (_renameProblem, _renameFailedAt) = ($"cannot rename it: {problem.Message}", clock.GetTimestamp());
            return;
        }
        RemoveOld();
        Close();
        (_length, _renameProblem) = (0, null);
    }

    public void RemoveOld()
    {
        try
        {
            _rotated.RemoveOld(clock.GetUtcNow());
            _deleteProblem = null;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            log.Warn("failed to delete old audit logs", ("folder", Folder), ("error", problem.Message));
            _deleteProblem = $"cannot delete old files: {problem.Message}";
        }
    }

    public void Dispose()
    {
        Close();
        ForgetMoved();
    }

    private IFile Open()
    {
        try
        {
            return files.OpenFile(options.Path, FileOpenMode.OpenOrCreate);
        }
        catch (IOException problem) when (problem.HResult == NotPermitted && files.FileExists(options.Path))
        {
            try
            {
                return files.OpenFile(options.Path, FileOpenMode.Append); // After chattr +a.
            }
            catch (IOException again) when (again.HResult == NotPermitted)
            {
                throw new IOException($"{again.Message}; if lsattr shows that it is immutable, run chattr -i on it", again);
            }
        }
    }

    /// <summary>A log shipper that could read the last file can read the new one.</summary>
    private void KeepRights(IFile file)
    {
        try
        {
            using IFile? last = _moved ?? (_rotated.FindNewest() is { } newest ? files.OpenFile(newest, FileOpenMode.Read) : null);
            _moved = null;
            if (last is not null)
                file.CopyRightsOf(last);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            log.Warn("failed to give the new audit file the rights of the last", ("path", options.Path), ("error", problem.Message));
            _rightsProblem = problem.Message;
        }
    }

    private void ForgetMoved()
    {
        _moved?.Dispose();
        _moved = null;
    }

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
