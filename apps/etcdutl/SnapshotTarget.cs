using Etcd.Cli;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;
using Etcd.Restoring.Offline;

namespace Etcdutl;

/// <summary>Where a snapshot is written: standard output, a pipe, or a file that gets its name when it is complete
/// and verified.</summary>
/// <remarks>Failures of the disk are thrown as <see cref="ExitException"/>.</remarks>
internal sealed class SnapshotTarget : IDisposable
{
    private const int MostParts = 100, StepBytes = 1 << 20;

    private static readonly RealFileSystem s_files = RealFileSystem.Instance;

    private readonly IFile? _part;
    private readonly Stream? _pipe;
    private readonly ByteWriter? _output;
    private readonly SnapshotChecksum _checksum = new();
    private uint _writtenCrc;
    private bool _isKept;

    private SnapshotTarget(string path, IFile? part, Stream? pipe, ByteWriter? output) =>
        (Path, _part, _pipe, _output) = (path, part, pipe, output);

    public string Path { get; }

    /// <summary>The file that is written first; null for a stream.</summary>
    public string? PartPath => _part?.Path;

    public static bool IsStandardOutput(string path) => path is SnapshotFile.Standard or "/dev/stdout" or "/dev/fd/1";

    public static SnapshotTarget Open(string path, ByteWriter standardOutput)
    {
        if (IsStandardOutput(path))
            return new SnapshotTarget(path, part: null, pipe: null, standardOutput);
        string name = path;
        try
        {
            // Renaming a file over a device or a named pipe would remove it.
            if (FileStatus.IsStreamAt(path))
            {
                var pipe = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
                return new SnapshotTarget(path, part: null, pipe, new ByteWriter(pipe));
            }
            // Each save that runs has a locked file of its own. One that was killed leaves a file that the next one reuses.
            for (int number = 0; number < MostParts; number++)
            {
                name = number == 0 ? $"{path}.part" : $"{path}.{number}.part";
                if (s_files.TryOpenLocked(name) is { } part)
                    return new SnapshotTarget(path, part, pipe: null, output: null);
            }
            throw new ExitException(ExitCode.Interrupted, $"could not open {name} ({MostParts} other saves to this name are running)");
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new ExitException(ExitCode.Interrupted, $"could not open {name} ({FileProblem.Describe("open", name, problem)})");
        }
    }

    /// <summary>Before the first write.</summary>
    public void RequireRoom(long bytes)
    {
        try
        {
            // A save that was killed has left its file, whose room is used again.
            if (_part is not null)
                s_files.RequireRoom(_part.Path, bytes - _part.Length);
        }
        catch (IOException problem)
        {
            throw new ExitException(ExitCode.Interrupted, $"could not write snapshot: {problem.Message}");
        }
    }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        try
        {
            _part?.Write(_checksum.Length, bytes);
            if ((_checksum.Length % StepBytes) + bytes.Length >= StepBytes)
                _part?.StartSync();
            _output?.Write(bytes);
        }
        catch (IOException problem)
        {
            throw CannotWrite(problem);
        }
        _writtenCrc = Crc32C.Update(_writtenCrc, bytes);
        _checksum.Append(bytes);
    }

    /// <summary>Makes all that was written durable, and checks that the file still has it.</summary>
    public SnapshotChecksum Flush(CancellationToken cancellationToken)
    {
        try
        {
            _output?.FlushOrExit();
            if (_part is null)
                return _checksum;
            _part.SetLength(_checksum.Length);
            _part.Sync();
            // Go's etcdctl writes to the same name without a lock.
            (long length, uint crc) = (0, 0);
            byte[] chunk = new byte[StepBytes];
            for (int read; (read = _part.Read(length, chunk)) > 0; cancellationToken.ThrowIfCancellationRequested())
                (length, crc) = (length + read, Crc32C.Update(crc, chunk.AsSpan(0, read)));
            return (length, crc) == (_checksum.Length, _writtenCrc) ? _checksum : throw new ExitException(
                ExitCode.Interrupted, $"could not write snapshot: {_part.Path} has changed since it was written; is another save running?");
        }
        catch (IOException problem)
        {
            throw CannotWrite(problem);
        }
    }

    /// <summary>Gives the file its name, while it is still locked.</summary>
    public void Keep()
    {
        if (_part is null)
            return;
        _isKept = true; // Also if the rename fails: it is a good snapshot, and the message names it.
        try
        {
            s_files.Rename(_part.Path, Path);
            _part.Dispose(); // Its lock would keep readers of the snapshot out.
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            string fix = DiskErrors.SimpleFixFor(problem) is { } first ? $"; the snapshot is complete: {first}, and rename it" : "";
            throw new ExitException(ExitCode.Interrupted, $"could not rename {_part.Path} to {Path} ({problem.Message}){fix}");
        }
        try
        {
            s_files.SyncDirectory(System.IO.Path.GetDirectoryName(System.IO.Path.GetFullPath(Path))!);
        }
        catch (IOException)
        {
            // Some network file systems cannot sync a directory.
        }
    }

    public void Dispose()
    {
        if (_part is not null && !_isKept)
            s_files.DeleteFile(_part.Path);
        _part?.Dispose();
        _pipe?.Dispose();
    }

    private ExitException CannotWrite(IOException problem) =>
        new(ExitCode.Interrupted, $"could not write snapshot: {FileProblem.Describe("write", PartPath ?? Path, problem)}");
}
